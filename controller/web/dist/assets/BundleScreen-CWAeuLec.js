import{Ac as B,Cc as e,Fc as d,I as w,Kc as N,L,Mc as t,Nc as s,Oc as c,Pc as l,R,Rc as n,S,U,Wc as m,_c as h,_r as f,b,bc as v,dt as y,el as _,ft as x,g,hs as C,il as r,jc as T,ol as E,pl as D,q,rl as k,ut as A,vr as j,xc as M}from"./index-8pI90RPU.js";import{i,t as P}from"./DataTable-DdwHSK4Y.js";import{t as F}from"./CodeBlock-DbFgM0wm.js";import{t as I}from"./Facts-D5zbz_ra.js";import{t as u}from"./NameLink-Comob1kQ.js";import{a,i as z,o,r as ee,t as V}from"./BundleTable-D76A5GNm.js";function H(e,t){return n=>{if(typeof n!=`string`||n.trim().length===0)throw Error(t);return`${e}-${n}`}}var p=D(E(),1),te=e=>(e+1)%1e6,[ne,W]=r(`Tabs component was not found in the tree`),G={root:`m_89d60db1`,"list--default":`m_576c9d4`,list:`m_89d33d6d`,tab:`m_4ec4dce6`,panel:`m_b0c91715`,tabSection:`m_fc420b1f`,tabLabel:`m_42bbd1ae`,"tab--default":`m_539e827b`,"list--outline":`m_6772fbd5`,"tab--outline":`m_b59ab47c`,"tab--pills":`m_c3381914`},K=t(),O=e(e=>{let t=B(`TabsList`,null,e),{children:n,className:r,grow:N,justify:L,classNames:s,styles:c,style:l,mod:R,...d}=t,S=W();return K.jsx(M,{...S.getStyles(`list`,{className:r,style:l,classNames:s,styles:c,props:t,variant:S.variant}),role:`tablist`,variant:S.variant,mod:[{grow:N,orientation:S.orientation,placement:S.orientation===`vertical`&&S.placement,inverted:S.inverted},R],"aria-orientation":S.orientation,__vars:{"--tabs-justify":L},...d,children:n})});O.classes=G,O.displayName=`@mantine/core/TabsList`;var J=e(e=>{let t=B(`TabsPanel`,null,e),{children:n,className:r,value:N,classNames:L,styles:c,style:l,mod:R,keepMounted:d,...S}=t,U=s(),m=W();p.useEffect(()=>(m.setMountedPanel(N,!0),()=>{m.setMountedPanel(N,!1)}),[N]);let h=m.value===N,f=m.keepMounted||d,b=m.keepMountedMode!==`display-none`,v=f&&b&&U!==`test`?K.jsx(p.Activity,{mode:h?`visible`:`hidden`,children:n}):f||h?n:null;return K.jsx(M,{...m.getStyles(`panel`,{className:r,classNames:L,styles:c,style:[l,h?void 0:{display:`none`}],props:t}),mod:[{orientation:m.orientation},R],role:`tabpanel`,id:m.getPanelId(N),"aria-labelledby":m.getTabId(N),...S,children:v})});J.classes=G,J.displayName=`@mantine/core/TabsPanel`;var Y=e(e=>{let t=B(`TabsTab`,null,e),{className:n,children:r,rightSection:N,leftSection:L,value:s,onClick:c,onKeyDown:l,disabled:R,color:S,style:U,classNames:m,styles:f,vars:b,mod:y,tabIndex:_,...x}=t,g=T(),{dir:C}=v(),w=W(),E=s===w.value,D=e=>{w.onChange(w.allowTabDeactivation&&s===w.value?null:s),c?.(e)},q={classNames:m,styles:f,props:t};return K.jsxs(h,{...w.getStyles(`tab`,{className:n,style:U,variant:w.variant,...q}),disabled:R,unstyled:w.unstyled,variant:w.variant,mod:[{active:E,disabled:R,orientation:w.orientation,inverted:w.inverted,placement:w.orientation===`vertical`&&w.placement},y],role:`tab`,id:w.getTabId(s),"aria-selected":E,tabIndex:_===void 0?E||w.value===null?0:-1:_,"aria-controls":w.mountedPanels.current.has(s)?w.getPanelId(s):void 0,onClick:D,__vars:{"--tabs-color":S?d(S,g):void 0},onKeyDown:k({siblingSelector:`[role="tab"]`,parentSelector:`[role="tablist"]`,activateOnFocus:w.activateTabWithKeyboard,loop:w.loop,orientation:w.orientation||`horizontal`,dir:C,onKeyDown:l}),...x,children:[L&&K.jsx(`span`,{...w.getStyles(`tabSection`,q),"data-position":`left`,children:L}),r&&K.jsx(`span`,{...w.getStyles(`tabLabel`,q),children:r}),N&&K.jsx(`span`,{...w.getStyles(`tabSection`,q),"data-position":`right`,children:N})]})});Y.classes=G,Y.displayName=`@mantine/core/TabsTab`;var X=`Tabs.Tab or Tabs.Panel component was rendered with invalid value or without value`,re={keepMounted:!0,keepMountedMode:`activity`,orientation:`horizontal`,loop:!0,activateTabWithKeyboard:!0,variant:`default`,placement:`left`},Z=n((e,{radius:t,color:n,autoContrast:r})=>({root:{"--tabs-radius":_(t),"--tabs-color":d(n,e),"--tabs-text-color":i(r,e)?l({color:n,theme:e,autoContrast:r}):void 0}})),Q=e(e=>{let t=B(`Tabs`,re,e),{defaultValue:n,value:r,onChange:L,orientation:s,children:l,loop:R,id:d,activateTabWithKeyboard:S,allowTabDeactivation:U,variant:h,color:f,radius:b,inverted:v,placement:y,keepMounted:_,keepMountedMode:x,classNames:g,styles:C,unstyled:w,className:T,style:E,vars:D,autoContrast:q,mod:k,attributes:A,...j}=t,i=N(d),P=p.useRef(new Set),F=function(){let[,e]=p.useReducer(te,0);return e}(),I=p.useCallback((e,t)=>{let n=P.current;t&&!n.has(e)?(n.add(e),F()):!t&&n.has(e)&&(n.delete(e),F())},[]),[u,a]=m({value:r,defaultValue:n,finalValue:null,onChange:L}),z=c({name:`Tabs`,props:t,classes:G,className:T,style:E,classNames:g,styles:C,unstyled:w,attributes:A,vars:D,varsResolver:Z});return K.jsx(ne,{value:{placement:y,value:u,orientation:s,id:i,loop:R,activateTabWithKeyboard:S,getTabId:H(`${i}-tab`,X),getPanelId:H(`${i}-panel`,X),onChange:a,allowTabDeactivation:U,variant:h,color:f,radius:b,inverted:v,keepMounted:_,keepMountedMode:x,unstyled:w,getStyles:z,mountedPanels:P,setMountedPanel:I},children:K.jsx(M,{id:i,variant:h,mod:[{orientation:s,inverted:s===`horizontal`&&v,placement:s===`vertical`&&y},k],...z(`root`),...j,children:l})})});Q.classes=G,Q.varsResolver=Z,Q.displayName=`@mantine/core/Tabs`,Q.Tab=Y,Q.Panel=J,Q.List=O;var $=Object.assign({"./code/direct/cqlsh.txt":`unzip $FILE -d bundle && cd bundle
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
`}),ie={Python:`python`,Java:`java`,Go:`go`,Node:`node`,"C#":`csharp`,cqlsh:`cqlsh`},ae={certificate:`With its certificate`,password:`With a generated password`,none:`None`};function oe(){let e=w(),t=L(),n=C(f,e,{follows:[`${t}/clusters`]}),r=n.data;return K.jsx(y,{title:q(e),parent:{label:`Bundles`,name:`${t}/bundles`},status:r&&K.jsx(V,{state:r.state,renewalDue:r.renewalDue}),actions:r&&K.jsxs(K.Fragment,{children:[K.jsx(o,{bundle:r}),K.jsx(a,{bundle:r}),K.jsx(z,{bundle:r})]}),children:K.jsx(b,{query:n,children:t=>K.jsxs(K.Fragment,{children:[K.jsx(S,{findings:t.warnings?.map(e=>({message:e}))}),K.jsx(se,{bundle:t}),t.state===`active`&&K.jsx(ce,{name:e}),K.jsx(x,{title:`Access`,children:K.jsx(I,{facts:{Application:t.application?K.jsx(u,{name:t.application}):`None: temporary access`,Cluster:q(t.cluster),Owner:U(t.owner),"Database roles":t.roles?.join(`, `),Login:ae[t.login],"Renew from":t.renewTime&&K.jsx(g,{value:t.renewTime,exact:!0})}})})]})})})}function se({bundle:e}){return K.jsx(x,{title:`Versions`,description:`Each version can be downloaded once. One that waits a day for that ends unused.`,children:K.jsx(P,{label:`Versions`,rows:[...e.versions??[]].reverse(),rowKey:({number:e})=>e,columns:{Version:({number:e,role:t})=>K.jsxs(K.Fragment,{children:[e,K.jsx(A,{children:t})]}),State:({state:e,detail:t})=>K.jsxs(K.Fragment,{children:[K.jsx(V,{state:e}),K.jsx(R,{text:t})]}),Downloaded:({downloadTime:e})=>e?K.jsx(g,{value:e}):`No`,Ends:({expireTime:e})=>K.jsx(g,{value:e}),"Last use":({lastUseTime:e})=>K.jsx(ee,{value:e}),"":({number:t})=>K.jsx(o,{bundle:e,version:t})}})})}function ce({name:e}){let t=C(j,e,{follows:[e]}),n=t.data?.gateway===!1;return K.jsx(x,{title:`Connect`,description:n?`This file names no gateway, so the code connects straight to the nodes.`:void 0,children:K.jsx(b,{query:t,children:t=>K.jsx(le,{snippets:function(e,t){let n=(t.contactPoints??[]).map(e=>JSON.stringify(e)).join(`, `);return Object.entries(ie).map(([r,N])=>[r,(t.gateway&&$[`./code/gateway/${N}.txt`]||$[`./code/direct/${N}.txt`]||``).replace(`$FILE`,e).replace(`$HOSTS`,n).replace(`$PORT`,t.port).trimEnd()])}(`secure-connect-${q(e)}.zip`,t)})})})}function le({snippets:e}){return K.jsxs(Q,{defaultValue:`Python`,children:[K.jsx(Q.List,{mb:`sm`,"aria-label":`Driver`,children:e.map(([e])=>K.jsx(Q.Tab,{value:e,children:e},e))}),e.map(([e,t])=>K.jsx(Q.Panel,{value:e,children:K.jsx(F,{label:`code`,code:t})},e))]})}export{oe as default};