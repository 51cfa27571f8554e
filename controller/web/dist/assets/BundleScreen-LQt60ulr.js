import{Al as e,Cl as t,Cr as B,F,H,I,Ic as o,Jc as n,K as c,Kc as l,L,Lc as d,Nc as f,Wc as p,Xc as m,Yc as h,Zc as g,_l as _,b,bl as y,dt as k,el as r,ft as S,js as C,ll as w,m as T,ol as E,qc as D,ut as O,v,wr as A,xl as j,zc as M}from"./index-CCMAkL2R.js";import{i,t as P}from"./DataTable-CiaQ4rB1.js";import{t as x}from"./SelfRenewal-BrFIj6T3.js";import{t as z}from"./CodeBlock-DKt6EODB.js";import{t as u}from"./Facts-t7xv3T30.js";import{t as R}from"./NameLink-BUGjRSG6.js";import{a,i as ee,o as te,r as ne,s,t as V}from"./BundleTable-CEPA6t3H.js";function N(e,t){return n=>{if(typeof n!=`string`||n.trim().length===0)throw Error(t);return`${e}-${n}`}}var U=e(t(),1),re=e=>(e+1)%1e6,[ie,W]=j(`Tabs component was not found in the tree`),G={root:`m_89d60db1`,"list--default":`m_576c9d4`,list:`m_89d33d6d`,tab:`m_4ec4dce6`,panel:`m_b0c91715`,tabSection:`m_fc420b1f`,tabLabel:`m_42bbd1ae`,"tab--default":`m_539e827b`,"list--outline":`m_6772fbd5`,"tab--outline":`m_b59ab47c`,"tab--pills":`m_c3381914`},K=n(),q=M(e=>{let t=l(`TabsList`,null,e),{children:n,className:r,grow:H,justify:I,classNames:o,styles:B,style:c,mod:L,...f}=t,p=W();return K.jsx(d,{...p.getStyles(`list`,{className:r,style:c,classNames:o,styles:B,props:t,variant:p.variant}),role:`tablist`,variant:p.variant,mod:[{grow:H,orientation:p.orientation,placement:p.orientation===`vertical`&&p.placement,inverted:p.inverted},L],"aria-orientation":p.orientation,__vars:{"--tabs-justify":I},...f,children:n})});q.classes=G,q.displayName=`@mantine/core/TabsList`;var J=M(e=>{let t=l(`TabsPanel`,null,e),{children:n,className:r,value:H,classNames:I,styles:o,style:B,mod:c,keepMounted:L,...f}=t,p=h(),m=W();U.useEffect(()=>(m.setMountedPanel(H,!0),()=>{m.setMountedPanel(H,!1)}),[H]);let g=m.value===H,_=m.keepMounted||L,b=m.keepMountedMode!==`display-none`,y=_&&b&&p!==`test`?K.jsx(U.Activity,{mode:g?`visible`:`hidden`,children:n}):_||g?n:null;return K.jsx(d,{...m.getStyles(`panel`,{className:r,classNames:I,styles:o,style:[B,g?void 0:{display:`none`}],props:t}),mod:[{orientation:m.orientation},c],role:`tabpanel`,id:m.getPanelId(H),"aria-labelledby":m.getTabId(H),...f,children:y})});J.classes=G,J.displayName=`@mantine/core/TabsPanel`;var Y=M(e=>{let t=l(`TabsTab`,null,e),{className:n,children:r,rightSection:H,leftSection:I,value:B,onClick:c,onKeyDown:L,disabled:d,color:p,style:m,classNames:h,styles:_,vars:b,mod:k,tabIndex:F,...S}=t,C=D(),{dir:w}=o(),T=W(),E=B===T.value,O=e=>{T.onChange(T.allowTabDeactivation&&B===T.value?null:B),c?.(e)},v={classNames:h,styles:_,props:t};return K.jsxs(f,{...T.getStyles(`tab`,{className:n,style:m,variant:T.variant,...v}),disabled:d,unstyled:T.unstyled,variant:T.variant,mod:[{active:E,disabled:d,orientation:T.orientation,inverted:T.inverted,placement:T.orientation===`vertical`&&T.placement},k],role:`tab`,id:T.getTabId(B),"aria-selected":E,tabIndex:F===void 0?E||T.value===null?0:-1:F,"aria-controls":T.mountedPanels.current.has(B)?T.getPanelId(B):void 0,onClick:O,__vars:{"--tabs-color":p?g(p,C):void 0},onKeyDown:y({siblingSelector:`[role="tab"]`,parentSelector:`[role="tablist"]`,activateOnFocus:T.activateTabWithKeyboard,loop:T.loop,orientation:T.orientation||`horizontal`,dir:w,onKeyDown:L}),...S,children:[I&&K.jsx(`span`,{...T.getStyles(`tabSection`,v),"data-position":`left`,children:I}),r&&K.jsx(`span`,{...T.getStyles(`tabLabel`,v),children:r}),H&&K.jsx(`span`,{...T.getStyles(`tabSection`,v),"data-position":`right`,children:H})]})});Y.classes=G,Y.displayName=`@mantine/core/TabsTab`;var X=`Tabs.Tab or Tabs.Panel component was rendered with invalid value or without value`,ae={keepMounted:!0,keepMountedMode:`activity`,orientation:`horizontal`,loop:!0,activateTabWithKeyboard:!0,variant:`default`,placement:`left`},Z=r((e,{radius:t,color:n,autoContrast:r})=>({root:{"--tabs-radius":_(t),"--tabs-color":g(n,e),"--tabs-text-color":i(r,e)?m({color:n,theme:e,autoContrast:r}):void 0}})),Q=M(e=>{let t=l(`Tabs`,ae,e),{defaultValue:n,value:r,onChange:H,orientation:I,children:o,loop:B,id:c,activateTabWithKeyboard:L,allowTabDeactivation:f,variant:m,color:h,radius:g,inverted:_,placement:b,keepMounted:y,keepMountedMode:k,classNames:F,styles:S,unstyled:C,className:T,style:D,vars:O,autoContrast:v,mod:A,attributes:j,...M}=t,i=w(c),P=U.useRef(new Set),x=function(){let[,e]=U.useReducer(re,0);return e}(),z=U.useCallback((e,t)=>{let n=P.current;t&&!n.has(e)?(n.add(e),x()):!t&&n.has(e)&&(n.delete(e),x())},[]),[u,R]=E({value:r,defaultValue:n,finalValue:null,onChange:H}),a=p({name:`Tabs`,props:t,classes:G,className:T,style:D,classNames:F,styles:S,unstyled:C,attributes:j,vars:O,varsResolver:Z});return K.jsx(ie,{value:{placement:b,value:u,orientation:I,id:i,loop:B,activateTabWithKeyboard:L,getTabId:N(`${i}-tab`,X),getPanelId:N(`${i}-panel`,X),onChange:R,allowTabDeactivation:f,variant:m,color:h,radius:g,inverted:_,keepMounted:y,keepMountedMode:k,unstyled:C,getStyles:a,mountedPanels:P,setMountedPanel:z},children:K.jsx(d,{id:i,variant:m,mod:[{orientation:I,inverted:I===`horizontal`&&_,placement:I===`vertical`&&b},A],...a(`root`),...M,children:o})})});Q.classes=G,Q.varsResolver=Z,Q.displayName=`@mantine/core/Tabs`,Q.Tab=Y,Q.Panel=J,Q.List=q;var $=Object.assign({"./code/direct/cqlsh.txt":`unzip $FILE -d bundle && cd bundle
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
`}),oe={Python:`python`,Java:`java`,Go:`go`,Node:`node`,"C#":`csharp`,cqlsh:`cqlsh`},se={certificate:`With its certificate`,password:`With a generated password`,none:`None`};function ce(){let e=F(),t=I(),n=C(B,e,{follows:[`${t}/clusters`]}),r=n.data;return K.jsx(k,{title:c(e),parent:{label:`Bundles`,name:`${t}/bundles`},status:r&&K.jsx(V,{state:r.state,renewalDue:r.renewalDue}),actions:r&&K.jsxs(K.Fragment,{children:[K.jsx(s,{bundle:r}),K.jsx(te,{bundle:r}),K.jsx(ee,{bundle:r})]}),children:K.jsx(v,{query:n,children:t=>K.jsxs(K.Fragment,{children:[K.jsx(a,{bundle:t}),K.jsx(b,{findings:t.warnings?.map(e=>({message:e}))}),K.jsx(le,{bundle:t}),t.state===`active`&&K.jsx(ue,{name:e}),t.state===`active`&&t.application&&K.jsx(x,{application:t.application,file:`secure-connect-${c(e)}.zip`}),K.jsx(S,{title:`Access`,children:K.jsx(u,{facts:{Application:t.application?K.jsx(R,{name:t.application}):`None: temporary access`,Cluster:c(t.cluster),Owner:H(t.owner),"Database roles":t.roles?.join(`, `),Login:se[t.login],JMX:t.jmx?`Full control of the nodes`:`No login`,"Renew from":t.renewalDue?`Now`:t.renewTime&&K.jsx(T,{value:t.renewTime,exact:!0})}})})]})})})}function le({bundle:e}){return K.jsx(S,{title:`Versions`,description:`Each version can be downloaded once. Download it within 24 hours.`,children:K.jsx(P,{label:`Versions`,rows:[...e.versions??[]].reverse(),rowKey:({number:e})=>e,columns:{Version:({number:e,role:t})=>K.jsxs(K.Fragment,{children:[e,K.jsx(O,{children:t})]}),State:({state:e,detail:t})=>K.jsxs(K.Fragment,{children:[K.jsx(V,{state:e}),K.jsx(L,{text:t})]}),Downloaded:({downloadTime:e})=>e?K.jsx(T,{value:e}):`No`,Ends:({expireTime:e})=>K.jsx(T,{value:e}),"Last use":({lastUseTime:e})=>K.jsx(ne,{value:e}),"":({number:t})=>K.jsx(s,{bundle:e,version:t})}})})}function ue({name:e}){let t=C(A,e,{follows:[e]}),n=t.data?.gateway===!1;return K.jsx(S,{title:`Connect`,description:n?`This file names no gateway, so the code connects straight to the nodes.`:void 0,children:K.jsx(v,{query:t,children:t=>K.jsx(de,{snippets:function(e,t){let n=(t.contactPoints??[]).map(e=>JSON.stringify(e)).join(`, `);return Object.entries(oe).map(([r,H])=>[r,(t.gateway&&$[`./code/gateway/${H}.txt`]||$[`./code/direct/${H}.txt`]||``).replace(`$FILE`,e).replace(`$HOSTS`,n).replace(`$PORT`,t.port).trimEnd()])}(`secure-connect-${c(e)}.zip`,t)})})})}function de({snippets:e}){return K.jsxs(Q,{defaultValue:`Python`,children:[K.jsx(Q.List,{mb:`sm`,"aria-label":`Driver`,children:e.map(([e])=>K.jsx(Q.Tab,{value:e,children:e},e))}),e.map(([e,t])=>K.jsx(Q.Panel,{value:e,children:K.jsx(z,{label:`code`,code:t})},e))]})}export{ce as default};