import{F,Fc as u,Gc as d,H,Hc as M,I,Jc as o,K as B,Kc as e,L,Lc as t,Ol as n,Pc as f,Qc as r,Sr as w,Wc as h,Yc as g,b,dt as O,ft as y,hl as _,il as x,jc as S,ks as C,m,qc as T,sl as E,ut as D,v,vl as ee,xl as k,xr as A,yl as j}from"./index-iF3Kk4EY.js";import{i,t as N}from"./DataTable-BMLReCqh.js";import{t as P}from"./SelfRenewal-BfEnmjVR.js";import{t as c}from"./CodeBlock-CTFlapae.js";import{t as R}from"./Facts-BqaCgDWC.js";import{t as l}from"./NameLink-zFyOERPu.js";import{a,i as z,o as te,r as ne,s,t as V}from"./BundleTable-CTQ0bbRD.js";function p(e,t){return n=>{if(typeof n!=`string`||n.trim().length===0)throw Error(t);return`${e}-${n}`}}var U=n(k(),1),re=e=>(e+1)%1e6,[ie,W]=j(`Tabs component was not found in the tree`),G={root:`m_89d60db1`,"list--default":`m_576c9d4`,list:`m_89d33d6d`,tab:`m_4ec4dce6`,panel:`m_b0c91715`,tabSection:`m_fc420b1f`,tabLabel:`m_42bbd1ae`,"tab--default":`m_539e827b`,"list--outline":`m_6772fbd5`,"tab--outline":`m_b59ab47c`,"tab--pills":`m_c3381914`},K=e(),q=t(e=>{let t=h(`TabsList`,null,e),{children:n,className:r,grow:M,justify:I,classNames:o,styles:B,style:F,mod:L,...d}=t,f=W();return K.jsx(u,{...f.getStyles(`list`,{className:r,style:F,classNames:o,styles:B,props:t,variant:f.variant}),role:`tablist`,variant:f.variant,mod:[{grow:M,orientation:f.orientation,placement:f.orientation===`vertical`&&f.placement,inverted:f.inverted},L],"aria-orientation":f.orientation,__vars:{"--tabs-justify":I},...d,children:n})});q.classes=G,q.displayName=`@mantine/core/TabsList`;var J=t(e=>{let t=h(`TabsPanel`,null,e),{children:n,className:r,value:M,classNames:I,styles:o,style:B,mod:F,keepMounted:L,...d}=t,f=T(),H=W();U.useEffect(()=>(H.setMountedPanel(M,!0),()=>{H.setMountedPanel(M,!1)}),[M]);let w=H.value===M,g=H.keepMounted||L,b=H.keepMountedMode!==`display-none`,O=g&&b&&f!==`test`?K.jsx(U.Activity,{mode:w?`visible`:`hidden`,children:n}):g||w?n:null;return K.jsx(u,{...H.getStyles(`panel`,{className:r,classNames:I,styles:o,style:[B,w?void 0:{display:`none`}],props:t}),mod:[{orientation:H.orientation},F],role:`tabpanel`,id:H.getPanelId(M),"aria-labelledby":H.getTabId(M),...d,children:O})});J.classes=G,J.displayName=`@mantine/core/TabsPanel`;var Y=t(e=>{let t=h(`TabsTab`,null,e),{className:n,children:r,rightSection:M,leftSection:I,value:o,onClick:B,onKeyDown:F,disabled:L,color:u,style:H,classNames:w,styles:b,vars:O,mod:y,tabIndex:_,...x}=t,C=d(),{dir:m}=f(),T=W(),E=o===T.value,D=e=>{T.onChange(T.allowTabDeactivation&&o===T.value?null:o),B?.(e)},v={classNames:w,styles:b,props:t};return K.jsxs(S,{...T.getStyles(`tab`,{className:n,style:H,variant:T.variant,...v}),disabled:L,unstyled:T.unstyled,variant:T.variant,mod:[{active:E,disabled:L,orientation:T.orientation,inverted:T.inverted,placement:T.orientation===`vertical`&&T.placement},y],role:`tab`,id:T.getTabId(o),"aria-selected":E,tabIndex:_===void 0?E||T.value===null?0:-1:_,"aria-controls":T.mountedPanels.current.has(o)?T.getPanelId(o):void 0,onClick:D,__vars:{"--tabs-color":u?g(u,C):void 0},onKeyDown:ee({siblingSelector:`[role="tab"]`,parentSelector:`[role="tablist"]`,activateOnFocus:T.activateTabWithKeyboard,loop:T.loop,orientation:T.orientation||`horizontal`,dir:m,onKeyDown:F}),...x,children:[I&&K.jsx(`span`,{...T.getStyles(`tabSection`,v),"data-position":`left`,children:I}),r&&K.jsx(`span`,{...T.getStyles(`tabLabel`,v),children:r}),M&&K.jsx(`span`,{...T.getStyles(`tabSection`,v),"data-position":`right`,children:M})]})});Y.classes=G,Y.displayName=`@mantine/core/TabsTab`;var X=`Tabs.Tab or Tabs.Panel component was rendered with invalid value or without value`,ae={keepMounted:!0,keepMountedMode:`activity`,orientation:`horizontal`,loop:!0,activateTabWithKeyboard:!0,variant:`default`,placement:`left`},Z=r((e,{radius:t,color:n,autoContrast:r})=>({root:{"--tabs-radius":_(t),"--tabs-color":g(n,e),"--tabs-text-color":i(r,e)?o({color:n,theme:e,autoContrast:r}):void 0}})),Q=t(e=>{let t=h(`Tabs`,ae,e),{defaultValue:n,value:r,onChange:I,orientation:o,children:B,loop:F,id:L,activateTabWithKeyboard:d,allowTabDeactivation:f,variant:H,color:w,radius:g,inverted:b,placement:O,keepMounted:y,keepMountedMode:_,classNames:S,styles:C,unstyled:m,className:T,style:D,vars:v,autoContrast:ee,mod:k,attributes:A,...j}=t,i=E(L),N=U.useRef(new Set),P=function(){let[,e]=U.useReducer(re,0);return e}(),c=U.useCallback((e,t)=>{let n=N.current;t&&!n.has(e)?(n.add(e),P()):!t&&n.has(e)&&(n.delete(e),P())},[]),[R,l]=x({value:r,defaultValue:n,finalValue:null,onChange:I}),a=M({name:`Tabs`,props:t,classes:G,className:T,style:D,classNames:S,styles:C,unstyled:m,attributes:A,vars:v,varsResolver:Z});return K.jsx(ie,{value:{placement:O,value:R,orientation:o,id:i,loop:F,activateTabWithKeyboard:d,getTabId:p(`${i}-tab`,X),getPanelId:p(`${i}-panel`,X),onChange:l,allowTabDeactivation:f,variant:H,color:w,radius:g,inverted:b,keepMounted:y,keepMountedMode:_,unstyled:m,getStyles:a,mountedPanels:N,setMountedPanel:c},children:K.jsx(u,{id:i,variant:H,mod:[{orientation:o,inverted:o===`horizontal`&&b,placement:o===`vertical`&&O},k],...a(`root`),...j,children:B})})});Q.classes=G,Q.varsResolver=Z,Q.displayName=`@mantine/core/Tabs`,Q.Tab=Y,Q.Panel=J,Q.List=q;var $=Object.assign({"./code/direct/cqlsh.txt":`unzip $FILE -d bundle && cd bundle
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
`}),oe={Python:`python`,Java:`java`,Go:`go`,Node:`node`,"C#":`csharp`,cqlsh:`cqlsh`},se={certificate:`With its certificate`,password:`With a generated password`,none:`None`};function ce(){let e=F(),t=I(),n=C(A,e,{follows:[`${t}/clusters`]}),r=n.data;return K.jsx(O,{title:B(e),parent:{label:`Bundles`,name:`${t}/bundles`},status:r&&K.jsx(V,{state:r.state,renewalDue:r.renewalDue}),actions:r&&K.jsxs(K.Fragment,{children:[K.jsx(s,{bundle:r}),K.jsx(te,{bundle:r}),K.jsx(z,{bundle:r})]}),children:K.jsx(v,{query:n,children:t=>K.jsxs(K.Fragment,{children:[K.jsx(a,{bundle:t}),K.jsx(b,{findings:t.warnings?.map(e=>({message:e}))}),K.jsx(le,{bundle:t}),t.state===`active`&&K.jsx(ue,{name:e}),t.state===`active`&&t.application&&K.jsx(P,{application:t.application,file:`secure-connect-${B(e)}.zip`}),K.jsx(y,{title:`Access`,children:K.jsx(R,{facts:{Application:t.application?K.jsx(l,{name:t.application}):`None: temporary access`,Cluster:B(t.cluster),Owner:H(t.owner),"Database roles":t.roles?.join(`, `),Login:se[t.login],JMX:t.jmx?`Full control of the nodes`:`No login`,"Renew from":t.renewalDue?`Now`:t.renewTime&&K.jsx(m,{value:t.renewTime,exact:!0})}})})]})})})}function le({bundle:e}){return K.jsx(y,{title:`Versions`,description:`Each version can be downloaded once. Download it within 24 hours.`,children:K.jsx(N,{label:`Versions`,rows:[...e.versions??[]].reverse(),rowKey:({number:e})=>e,columns:{Version:({number:e,role:t})=>K.jsxs(K.Fragment,{children:[e,K.jsx(D,{children:t})]}),State:({state:e,detail:t})=>K.jsxs(K.Fragment,{children:[K.jsx(V,{state:e}),K.jsx(L,{text:t})]}),Downloaded:({downloadTime:e})=>e?K.jsx(m,{value:e}):`No`,Ends:({expireTime:e})=>K.jsx(m,{value:e}),"Last use":({lastUseTime:e})=>K.jsx(ne,{value:e}),"":({number:t})=>K.jsx(s,{bundle:e,version:t})}})})}function ue({name:e}){let t=C(w,e,{follows:[e]}),n=t.data?.gateway===!1;return K.jsx(y,{title:`Connect`,description:n?`This file names no gateway, so the code connects straight to the nodes.`:void 0,children:K.jsx(v,{query:t,children:t=>K.jsx(de,{snippets:function(e,t){let n=(t.contactPoints??[]).map(e=>JSON.stringify(e)).join(`, `);return Object.entries(oe).map(([r,M])=>[r,(t.gateway&&$[`./code/gateway/${M}.txt`]||$[`./code/direct/${M}.txt`]||``).replace(`$FILE`,e).replace(`$HOSTS`,n).replace(`$PORT`,t.port).trimEnd()])}(`secure-connect-${B(e)}.zip`,t)})})})}function de({snippets:e}){return K.jsxs(Q,{defaultValue:`Python`,children:[K.jsx(Q.List,{mb:`sm`,"aria-label":`Driver`,children:e.map(([e])=>K.jsx(Q.Tab,{value:e,children:e},e))}),e.map(([e,t])=>K.jsx(Q.Panel,{value:e,children:K.jsx(c,{label:`code`,code:t})},e))]})}export{ce as default};