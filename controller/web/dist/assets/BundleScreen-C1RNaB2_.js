import{Bc as e,Cs as z,Hc as f,I,Ic as M,Kc as t,L,Oc as s,Qc as c,R,Rc as u,S,Sl as n,Tc as p,U,Uc as h,Vc as x,b,dt as v,fl as y,ft as _,g,hl as B,jc as C,kc as w,ll as T,pl as E,q,tl as O,ut as ee,vr as k,yr as A,zc as j}from"./index-DqIHQxoR.js";import{i,t as N}from"./DataTable-Fygv-o10.js";import{t as P}from"./CodeBlock-DDporsP9.js";import{t as F}from"./Facts-zHx_NsfS.js";import{t as d}from"./NameLink-Bzfv1vs-.js";import{a,i as l,o,r,t as V}from"./BundleTable-D3XU1w8d.js";function H(e,t){return n=>{if(typeof n!=`string`||n.trim().length===0)throw Error(t);return`${e}-${n}`}}var m=n(B(),1),te=e=>(e+1)%1e6,[ne,W]=E(`Tabs component was not found in the tree`),G={root:`m_89d60db1`,"list--default":`m_576c9d4`,list:`m_89d33d6d`,tab:`m_4ec4dce6`,panel:`m_b0c91715`,tabSection:`m_fc420b1f`,tabLabel:`m_42bbd1ae`,"tab--default":`m_539e827b`,"list--outline":`m_6772fbd5`,"tab--outline":`m_b59ab47c`,"tab--pills":`m_c3381914`},K=e(),D=C(e=>{let t=u(`TabsList`,null,e),{children:n,className:B,grow:M,justify:z,classNames:L,styles:s,style:c,mod:R,...S}=t,f=W();return K.jsx(w,{...f.getStyles(`list`,{className:B,style:c,classNames:L,styles:s,props:t,variant:f.variant}),role:`tablist`,variant:f.variant,mod:[{grow:M,orientation:f.orientation,placement:f.orientation===`vertical`&&f.placement,inverted:f.inverted},R],"aria-orientation":f.orientation,__vars:{"--tabs-justify":z},...S,children:n})});D.classes=G,D.displayName=`@mantine/core/TabsList`;var J=C(e=>{let t=u(`TabsPanel`,null,e),{children:n,className:B,value:M,classNames:z,styles:L,style:s,mod:c,keepMounted:R,...S}=t,f=x(),p=W();m.useEffect(()=>(p.setMountedPanel(M,!0),()=>{p.setMountedPanel(M,!1)}),[M]);let U=p.value===M,h=p.keepMounted||R,b=p.keepMountedMode!==`display-none`,v=h&&b&&f!==`test`?K.jsx(m.Activity,{mode:U?`visible`:`hidden`,children:n}):h||U?n:null;return K.jsx(w,{...p.getStyles(`panel`,{className:B,classNames:z,styles:L,style:[s,U?void 0:{display:`none`}],props:t}),mod:[{orientation:p.orientation},c],role:`tabpanel`,id:p.getPanelId(M),"aria-labelledby":p.getTabId(M),...S,children:v})});J.classes=G,J.displayName=`@mantine/core/TabsPanel`;var Y=C(e=>{let t=u(`TabsTab`,null,e),{className:n,children:B,rightSection:M,leftSection:z,value:L,onClick:c,onKeyDown:R,disabled:S,color:f,style:U,classNames:x,styles:b,vars:v,mod:_,tabIndex:g,...I}=t,C=j(),{dir:w}=s(),T=W(),E=L===T.value,q=e=>{T.onChange(T.allowTabDeactivation&&L===T.value?null:L),c?.(e)},O={classNames:x,styles:b,props:t};return K.jsxs(p,{...T.getStyles(`tab`,{className:n,style:U,variant:T.variant,...O}),disabled:S,unstyled:T.unstyled,variant:T.variant,mod:[{active:E,disabled:S,orientation:T.orientation,inverted:T.inverted,placement:T.orientation===`vertical`&&T.placement},_],role:`tab`,id:T.getTabId(L),"aria-selected":E,tabIndex:g===void 0?E||T.value===null?0:-1:g,"aria-controls":T.mountedPanels.current.has(L)?T.getPanelId(L):void 0,onClick:q,__vars:{"--tabs-color":f?h(f,C):void 0},onKeyDown:y({siblingSelector:`[role="tab"]`,parentSelector:`[role="tablist"]`,activateOnFocus:T.activateTabWithKeyboard,loop:T.loop,orientation:T.orientation||`horizontal`,dir:w,onKeyDown:R}),...I,children:[z&&K.jsx(`span`,{...T.getStyles(`tabSection`,O),"data-position":`left`,children:z}),B&&K.jsx(`span`,{...T.getStyles(`tabLabel`,O),children:B}),M&&K.jsx(`span`,{...T.getStyles(`tabSection`,O),"data-position":`right`,children:M})]})});Y.classes=G,Y.displayName=`@mantine/core/TabsTab`;var X=`Tabs.Tab or Tabs.Panel component was rendered with invalid value or without value`,re={keepMounted:!0,keepMountedMode:`activity`,orientation:`horizontal`,loop:!0,activateTabWithKeyboard:!0,variant:`default`,placement:`left`},Z=t((e,{radius:t,color:n,autoContrast:B})=>({root:{"--tabs-radius":T(t),"--tabs-color":h(n,e),"--tabs-text-color":i(B,e)?f({color:n,theme:e,autoContrast:B}):void 0}})),Q=C(e=>{let t=u(`Tabs`,re,e),{defaultValue:n,value:B,onChange:z,orientation:L,children:s,loop:R,id:S,activateTabWithKeyboard:f,allowTabDeactivation:p,variant:U,color:h,radius:x,inverted:b,placement:v,keepMounted:y,keepMountedMode:_,classNames:g,styles:I,unstyled:C,className:T,style:E,vars:q,autoContrast:ee,mod:k,attributes:A,...j}=t,i=O(S),N=m.useRef(new Set),P=function(){let[,e]=m.useReducer(te,0);return e}(),F=m.useCallback((e,t)=>{let n=N.current;t&&!n.has(e)?(n.add(e),P()):!t&&n.has(e)&&(n.delete(e),P())},[]),[d,a]=c({value:B,defaultValue:n,finalValue:null,onChange:z}),l=M({name:`Tabs`,props:t,classes:G,className:T,style:E,classNames:g,styles:I,unstyled:C,attributes:A,vars:q,varsResolver:Z});return K.jsx(ne,{value:{placement:v,value:d,orientation:L,id:i,loop:R,activateTabWithKeyboard:f,getTabId:H(`${i}-tab`,X),getPanelId:H(`${i}-panel`,X),onChange:a,allowTabDeactivation:p,variant:U,color:h,radius:x,inverted:b,keepMounted:y,keepMountedMode:_,unstyled:C,getStyles:l,mountedPanels:N,setMountedPanel:F},children:K.jsx(w,{id:i,variant:U,mod:[{orientation:L,inverted:L===`horizontal`&&b,placement:L===`vertical`&&v},k],...l(`root`),...j,children:s})})});Q.classes=G,Q.varsResolver=Z,Q.displayName=`@mantine/core/Tabs`,Q.Tab=Y,Q.Panel=J,Q.List=D;var $=Object.assign({"./code/direct/cqlsh.txt":`unzip $FILE -d bundle && cd bundle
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
`}),ie={Python:`python`,Java:`java`,Go:`go`,Node:`node`,"C#":`csharp`,cqlsh:`cqlsh`},ae={certificate:`With its certificate`,password:`With a generated password`,none:`None`};function oe(){let e=I(),t=L(),n=z(k,e,{follows:[`${t}/clusters`]}),B=n.data;return K.jsx(v,{title:q(e),parent:{label:`Bundles`,name:`${t}/bundles`},status:B&&K.jsx(V,{state:B.state,renewalDue:B.renewalDue}),actions:B&&K.jsxs(K.Fragment,{children:[K.jsx(o,{bundle:B}),K.jsx(a,{bundle:B}),K.jsx(l,{bundle:B})]}),children:K.jsx(b,{query:n,children:t=>K.jsxs(K.Fragment,{children:[K.jsx(S,{findings:t.warnings?.map(e=>({message:e}))}),K.jsx(se,{bundle:t}),t.state===`active`&&K.jsx(ce,{name:e}),K.jsx(_,{title:`Access`,children:K.jsx(F,{facts:{Application:t.application?K.jsx(d,{name:t.application}):`None: temporary access`,Cluster:q(t.cluster),Owner:U(t.owner),"Database roles":t.roles?.join(`, `),Login:ae[t.login],"Renew from":t.renewTime&&K.jsx(g,{value:t.renewTime,exact:!0})}})})]})})})}function se({bundle:e}){return K.jsx(_,{title:`Versions`,description:`Each version can be downloaded once. One that waits a day for that ends unused.`,children:K.jsx(N,{label:`Versions`,rows:[...e.versions??[]].reverse(),rowKey:({number:e})=>e,columns:{Version:({number:e,role:t})=>K.jsxs(K.Fragment,{children:[e,K.jsx(ee,{children:t})]}),State:({state:e,detail:t})=>K.jsxs(K.Fragment,{children:[K.jsx(V,{state:e}),K.jsx(R,{text:t})]}),Downloaded:({downloadTime:e})=>e?K.jsx(g,{value:e}):`No`,Ends:({expireTime:e})=>K.jsx(g,{value:e}),"Last use":({lastUseTime:e})=>K.jsx(r,{value:e}),"":({number:t})=>K.jsx(o,{bundle:e,version:t})}})})}function ce({name:e}){let t=z(A,e,{follows:[e]}),n=t.data?.gateway===!1;return K.jsx(_,{title:`Connect`,description:n?`This file names no gateway, so the code connects straight to the nodes.`:void 0,children:K.jsx(b,{query:t,children:t=>K.jsx(le,{snippets:function(e,t){let n=(t.contactPoints??[]).map(e=>JSON.stringify(e)).join(`, `);return Object.entries(ie).map(([B,M])=>[B,(t.gateway&&$[`./code/gateway/${M}.txt`]||$[`./code/direct/${M}.txt`]||``).replace(`$FILE`,e).replace(`$HOSTS`,n).replace(`$PORT`,t.port).trimEnd()])}(`secure-connect-${q(e)}.zip`,t)})})})}function le({snippets:e}){return K.jsxs(Q,{defaultValue:`Python`,children:[K.jsx(Q.List,{mb:`sm`,"aria-label":`Driver`,children:e.map(([e])=>K.jsx(Q.Tab,{value:e,children:e},e))}),e.map(([e,t])=>K.jsx(Q.Panel,{value:e,children:K.jsx(P,{label:`code`,code:t})},e))]})}export{oe as default};