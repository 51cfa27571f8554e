import{Fc as z,Gc as p,I,Ic as T,L,Mc as M,Nc as e,Pc as s,R,S,Sc as u,U,_r as f,al as t,b,dt as h,ft as _,g,gs as v,il as y,jc as m,kc as x,ml as n,q as C,qc as w,sl as B,tl as E,ut as D,vc as O,vr as ee,wc as k,xc as A,zc as j}from"./index-C-8kjFcg.js";import{i,t as N}from"./DataTable-CkHlx6UX.js";import{t as P}from"./CodeBlock-BYJWM7ov.js";import{t as F}from"./Facts-rN_YcUPc.js";import{t as l}from"./NameLink-Cav4In8d.js";import{a,i as c,o,r,t as V}from"./BundleTable-AxlWhr3o.js";function H(e,t){return n=>{if(typeof n!=`string`||n.trim().length===0)throw Error(t);return`${e}-${n}`}}var d=n(B(),1),te=e=>(e+1)%1e6,[ne,W]=t(`Tabs component was not found in the tree`),G={root:`m_89d60db1`,"list--default":`m_576c9d4`,list:`m_89d33d6d`,tab:`m_4ec4dce6`,panel:`m_b0c91715`,tabSection:`m_fc420b1f`,tabLabel:`m_42bbd1ae`,"tab--default":`m_539e827b`,"list--outline":`m_6772fbd5`,"tab--outline":`m_b59ab47c`,"tab--pills":`m_c3381914`},K=e(),q=k(e=>{let t=m(`TabsList`,null,e),{children:n,className:B,grow:L,justify:M,classNames:z,styles:s,style:R,mod:S,...U}=t,f=W();return K.jsx(u,{...f.getStyles(`list`,{className:B,style:R,classNames:z,styles:s,props:t,variant:f.variant}),role:`tablist`,variant:f.variant,mod:[{grow:L,orientation:f.orientation,placement:f.orientation===`vertical`&&f.placement,inverted:f.inverted},S],"aria-orientation":f.orientation,__vars:{"--tabs-justify":M},...U,children:n})});q.classes=G,q.displayName=`@mantine/core/TabsList`;var J=k(e=>{let t=m(`TabsPanel`,null,e),{children:n,className:B,value:L,classNames:M,styles:z,style:R,mod:S,keepMounted:U,...f}=t,p=s(),b=W();d.useEffect(()=>(b.setMountedPanel(L,!0),()=>{b.setMountedPanel(L,!1)}),[L]);let h=b.value===L,_=b.keepMounted||U,g=b.keepMountedMode!==`display-none`,v=_&&g&&p!==`test`?K.jsx(d.Activity,{mode:h?`visible`:`hidden`,children:n}):_||h?n:null;return K.jsx(u,{...b.getStyles(`panel`,{className:B,classNames:M,styles:z,style:[R,h?void 0:{display:`none`}],props:t}),mod:[{orientation:b.orientation},S],role:`tabpanel`,id:b.getPanelId(L),"aria-labelledby":b.getTabId(L),...f,children:v})});J.classes=G,J.displayName=`@mantine/core/TabsPanel`;var Y=k(e=>{let t=m(`TabsTab`,null,e),{className:n,children:B,rightSection:L,leftSection:z,value:s,onClick:R,onKeyDown:S,disabled:u,color:U,style:f,classNames:p,styles:b,vars:h,mod:_,tabIndex:g,...v}=t,x=M(),{dir:I}=A(),C=W(),w=s===C.value,E=e=>{C.onChange(C.allowTabDeactivation&&s===C.value?null:s),R?.(e)},D={classNames:p,styles:b,props:t};return K.jsxs(O,{...C.getStyles(`tab`,{className:n,style:f,variant:C.variant,...D}),disabled:u,unstyled:C.unstyled,variant:C.variant,mod:[{active:w,disabled:u,orientation:C.orientation,inverted:C.inverted,placement:C.orientation===`vertical`&&C.placement},_],role:`tab`,id:C.getTabId(s),"aria-selected":w,tabIndex:g===void 0?w||C.value===null?0:-1:g,"aria-controls":C.mountedPanels.current.has(s)?C.getPanelId(s):void 0,onClick:E,__vars:{"--tabs-color":U?T(U,x):void 0},onKeyDown:y({siblingSelector:`[role="tab"]`,parentSelector:`[role="tablist"]`,activateOnFocus:C.activateTabWithKeyboard,loop:C.loop,orientation:C.orientation||`horizontal`,dir:I,onKeyDown:S}),...v,children:[z&&K.jsx(`span`,{...C.getStyles(`tabSection`,D),"data-position":`left`,children:z}),B&&K.jsx(`span`,{...C.getStyles(`tabLabel`,D),children:B}),L&&K.jsx(`span`,{...C.getStyles(`tabSection`,D),"data-position":`right`,children:L})]})});Y.classes=G,Y.displayName=`@mantine/core/TabsTab`;var X=`Tabs.Tab or Tabs.Panel component was rendered with invalid value or without value`,re={keepMounted:!0,keepMountedMode:`activity`,orientation:`horizontal`,loop:!0,activateTabWithKeyboard:!0,variant:`default`,placement:`left`},Z=j((e,{radius:t,color:n,autoContrast:B})=>({root:{"--tabs-radius":E(t),"--tabs-color":T(n,e),"--tabs-text-color":i(B,e)?z({color:n,theme:e,autoContrast:B}):void 0}})),Q=k(e=>{let t=m(`Tabs`,re,e),{defaultValue:n,value:B,onChange:L,orientation:M,children:z,loop:s,id:R,activateTabWithKeyboard:S,allowTabDeactivation:U,variant:f,color:b,radius:h,inverted:_,placement:g,keepMounted:v,keepMountedMode:y,classNames:I,styles:C,unstyled:T,className:E,style:D,vars:O,autoContrast:ee,mod:k,attributes:A,...j}=t,i=w(R),N=d.useRef(new Set),P=function(){let[,e]=d.useReducer(te,0);return e}(),F=d.useCallback((e,t)=>{let n=N.current;t&&!n.has(e)?(n.add(e),P()):!t&&n.has(e)&&(n.delete(e),P())},[]),[l,a]=p({value:B,defaultValue:n,finalValue:null,onChange:L}),c=x({name:`Tabs`,props:t,classes:G,className:E,style:D,classNames:I,styles:C,unstyled:T,attributes:A,vars:O,varsResolver:Z});return K.jsx(ne,{value:{placement:g,value:l,orientation:M,id:i,loop:s,activateTabWithKeyboard:S,getTabId:H(`${i}-tab`,X),getPanelId:H(`${i}-panel`,X),onChange:a,allowTabDeactivation:U,variant:f,color:b,radius:h,inverted:_,keepMounted:v,keepMountedMode:y,unstyled:T,getStyles:c,mountedPanels:N,setMountedPanel:F},children:K.jsx(u,{id:i,variant:f,mod:[{orientation:M,inverted:M===`horizontal`&&_,placement:M===`vertical`&&g},k],...c(`root`),...j,children:z})})});Q.classes=G,Q.varsResolver=Z,Q.displayName=`@mantine/core/Tabs`,Q.Tab=Y,Q.Panel=J,Q.List=q;var $=Object.assign({"./code/direct/cqlsh.txt":`unzip $FILE -d bundle && cd bundle
cqlsh --cqlshrc cqlshrc
`,"./code/direct/csharp.txt":`// First: unzip $FILE -d bundle
// WithCloudSecureConnectionBundle trusts only one CA, and fails during a root rotation. This code connects straight to the nodes.
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Cassandra;

var config = JsonNode.Parse(File.ReadAllText("bundle/config.json"));
X509Certificate2Collection roots = new(), own = new();
roots.ImportFromPemFile("bundle/ca.crt");
own.ImportFromPemFile("bundle/cert");

// .NET sends only the issuers that it finds in a store
using (var store = new X509Store(StoreName.CertificateAuthority, StoreLocation.CurrentUser, OpenFlags.ReadWrite))
    foreach (var issuer in own.Skip(1)) store.Add(issuer);

var tls = new SSLOptions(SslProtocols.None, false, (_, leaf, chain, errors) => {
    if ((errors & ~SslPolicyErrors.RemoteCertificateChainErrors) != 0) return false;
    chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
    chain.ChainPolicy.CustomTrustStore.AddRange(roots);
    return chain.Build((X509Certificate2)leaf);
}).SetHostNameResolver(address => address.ToString())
  .SetCertificateCollection(new() { new X509Certificate2("bundle/cert.pfx", (string)config["pfxCertPassword"]) });

var session = Cluster.Builder().AddContactPoints($HOSTS).WithPort($PORT).WithSSL(tls)
    .WithCredentials((string)config["username"] ?? "", (string)config["password"] ?? "").Build().Connect();
`,"./code/direct/go.txt":`// First: unzip $FILE -d bundle
var login gocql.PasswordAuthenticator
config, err := os.ReadFile("bundle/config.json")
if err == nil {
	err = json.Unmarshal(config, &login)
}
if err != nil {
	log.Fatal(err)
}

cluster := gocql.NewCluster($HOSTS)
cluster.Port, cluster.Authenticator = $PORT, login
cluster.SslOpts = &gocql.SslOptions{CaPath: "bundle/ca.crt", CertPath: "bundle/cert", KeyPath: "bundle/key", EnableHostVerification: true}
session, err := cluster.CreateSession()
`,"./code/direct/java.txt":`// First: unzip $FILE -d bundle && cd bundle
CqlSession session = CqlSession.builder()
    .withConfigLoader(DriverConfigLoader.fromPath(Path.of("application.conf")))
    .build();
`,"./code/direct/node.txt":`// First: unzip $FILE -d bundle
const { Client } = require('cassandra-driver');
const read = (name) => require('node:fs').readFileSync(\`bundle/\${name}\`);
const { localDC, username = '', password = '' } = JSON.parse(read('config.json'));
const client = new Client({
  contactPoints: [$HOSTS],
  protocolOptions: { port: $PORT },
  localDataCenter: localDC,
  credentials: { username, password },
  sslOptions: { ca: read('ca.crt'), cert: read('cert'), key: read('key'), rejectUnauthorized: true },
});
`,"./code/direct/python.txt":`# First: unzip $FILE -d bundle
import json, ssl
from cassandra.auth import PlainTextAuthProvider
from cassandra.cluster import Cluster

config = json.load(open("bundle/config.json"))
tls = ssl.create_default_context(cafile="bundle/ca.crt")
tls.load_cert_chain("bundle/cert", "bundle/key")
login = PlainTextAuthProvider(config.get("username", ""), config.get("password", ""))
session = Cluster([$HOSTS], port=$PORT, ssl_context=tls, auth_provider=login).connect()
`,"./code/gateway/go.txt":`// gocql cannot open a bundle: copy the package deploy/gocql/bundledial from CSM's source
cluster, err := bundledial.NewCluster(context.Background(), "$FILE")
if err != nil {
	log.Fatal(err)
}
session, err := cluster.CreateSession()
`,"./code/gateway/java.txt":`// username and password are in config.json of the zip file
CqlSession session = CqlSession.builder()
    .withCloudSecureConnectBundle(Path.of("$FILE"))
    .withAuthCredentials(username, password)
    .build();
`,"./code/gateway/node.txt":`const { Client } = require('cassandra-driver');
const client = new Client({ cloud: { secureConnectBundle: '$FILE' } });
`,"./code/gateway/python.txt":`from cassandra.cluster import Cluster

session = Cluster(cloud={"secure_connect_bundle": "$FILE", "use_default_tempdir": True}).connect()
`}),ie={Python:`python`,Java:`java`,Go:`go`,Node:`node`,"C#":`csharp`,cqlsh:`cqlsh`},ae={certificate:`With its certificate`,password:`With a generated password`,none:`None`};function oe(){let e=I(),t=L(),n=v(f,e,{follows:[`${t}/clusters`]}),B=n.data;return K.jsx(h,{title:C(e),parent:{label:`Bundles`,name:`${t}/bundles`},status:B&&K.jsx(V,{state:B.state,renewalDue:B.renewalDue}),actions:B&&K.jsxs(K.Fragment,{children:[K.jsx(o,{bundle:B}),K.jsx(a,{bundle:B}),K.jsx(c,{bundle:B})]}),children:K.jsx(b,{query:n,children:t=>K.jsxs(K.Fragment,{children:[K.jsx(S,{findings:t.warnings?.map(e=>({message:e}))}),K.jsx(se,{bundle:t}),t.state===`active`&&K.jsx(ce,{name:e}),K.jsx(_,{title:`Access`,children:K.jsx(F,{facts:{Application:t.application?K.jsx(l,{name:t.application}):`None: temporary access`,Cluster:C(t.cluster),Owner:U(t.owner),"Database roles":t.roles?.join(`, `),Login:ae[t.login],"Renew from":t.renewTime&&K.jsx(g,{value:t.renewTime,exact:!0})}})})]})})})}function se({bundle:e}){return K.jsx(_,{title:`Versions`,description:`Each version can be downloaded once. One that waits a day for that ends unused.`,children:K.jsx(N,{label:`Versions`,rows:[...e.versions??[]].reverse(),rowKey:({number:e})=>e,columns:{Version:({number:e,role:t})=>K.jsxs(K.Fragment,{children:[e,K.jsx(D,{children:t})]}),State:({state:e,detail:t})=>K.jsxs(K.Fragment,{children:[K.jsx(V,{state:e}),K.jsx(R,{text:t})]}),Downloaded:({downloadTime:e})=>e?K.jsx(g,{value:e}):`No`,Ends:({expireTime:e})=>K.jsx(g,{value:e}),"Last use":({lastUseTime:e})=>K.jsx(r,{value:e}),"":({number:t})=>K.jsx(o,{bundle:e,version:t})}})})}function ce({name:e}){let t=v(ee,e,{follows:[e]}),n=t.data?.gateway===!1;return K.jsx(_,{title:`Connect`,description:n?`This file names no gateway, so the code connects straight to the nodes.`:void 0,children:K.jsx(b,{query:t,children:t=>K.jsx(le,{snippets:function(e,t){let n=(t.contactPoints??[]).map(e=>JSON.stringify(e)).join(`, `);return Object.entries(ie).map(([B,L])=>[B,(t.gateway&&$[`./code/gateway/${L}.txt`]||$[`./code/direct/${L}.txt`]||``).replace(`$FILE`,e).replace(`$HOSTS`,n).replace(`$PORT`,t.port).trimEnd()])}(`secure-connect-${C(e)}.zip`,t)})})})}function le({snippets:e}){return K.jsxs(Q,{defaultValue:`Python`,children:[K.jsx(Q.List,{mb:`sm`,"aria-label":`Driver`,children:e.map(([e])=>K.jsx(Q.Tab,{value:e,children:e},e))}),e.map(([e,t])=>K.jsx(Q.Panel,{value:e,children:K.jsx(P,{label:`code`,code:t})},e))]})}export{oe as default};