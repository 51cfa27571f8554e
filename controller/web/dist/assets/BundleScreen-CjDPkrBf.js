import{Dc as e,F,Fc as o,H,Hc as t,I,Ic as n,Jc as z,K,L,Lc as u,Mc as d,Pc as f,Rc as p,Tc as C,Xc as h,_l as r,b,br as D,cl as y,dt as _,il as x,lt as S,m,sl as w,ul as T,ut as E,v,wc as O,xc as ee,yr as k,ys as A,zc as j}from"./index-DvPKwcKR.js";import{i,t as N}from"./DataTable-1kSkI6fd.js";import{t as P}from"./CodeBlock-D7s99p2q.js";import{t as M}from"./Facts-C29PTDoE.js";import{t as l}from"./NameLink-ETGArvPY.js";import{a,i as R,o as te,r as ne,s,t as B}from"./BundleTable-D2vWd1HU.js";function V(e,t){return n=>{if(typeof n!=`string`||n.trim().length===0)throw Error(t);return`${e}-${n}`}}var g=r(T(),1),re=e=>(e+1)%1e6,[ie,U]=y(`Tabs component was not found in the tree`),W={root:`m_89d60db1`,"list--default":`m_576c9d4`,list:`m_89d33d6d`,tab:`m_4ec4dce6`,panel:`m_b0c91715`,tabSection:`m_fc420b1f`,tabLabel:`m_42bbd1ae`,"tab--default":`m_539e827b`,"list--outline":`m_6772fbd5`,"tab--outline":`m_b59ab47c`,"tab--pills":`m_c3381914`},G=n(),c=e(e=>{let t=f(`TabsList`,null,e),{children:n,className:r,grow:F,justify:I,classNames:o,styles:z,style:K,mod:L,...u}=t,d=U();return G.jsx(C,{...d.getStyles(`list`,{className:r,style:K,classNames:o,styles:z,props:t,variant:d.variant}),role:`tablist`,variant:d.variant,mod:[{grow:F,orientation:d.orientation,placement:d.orientation===`vertical`&&d.placement,inverted:d.inverted},L],"aria-orientation":d.orientation,__vars:{"--tabs-justify":I},...u,children:n})});c.classes=W,c.displayName=`@mantine/core/TabsList`;var q=e(e=>{let t=f(`TabsPanel`,null,e),{children:n,className:r,value:F,classNames:I,styles:o,style:z,mod:K,keepMounted:L,...d}=t,p=u(),h=U();g.useEffect(()=>(h.setMountedPanel(F,!0),()=>{h.setMountedPanel(F,!1)}),[F]);let H=h.value===F,b=h.keepMounted||L,D=h.keepMountedMode!==`display-none`,y=b&&D&&p!==`test`?G.jsx(g.Activity,{mode:H?`visible`:`hidden`,children:n}):b||H?n:null;return G.jsx(C,{...h.getStyles(`panel`,{className:r,classNames:I,styles:o,style:[z,H?void 0:{display:`none`}],props:t}),mod:[{orientation:h.orientation},K],role:`tabpanel`,id:h.getPanelId(F),"aria-labelledby":h.getTabId(F),...d,children:y})});q.classes=W,q.displayName=`@mantine/core/TabsPanel`;var J=e(e=>{let t=f(`TabsTab`,null,e),{className:n,children:r,rightSection:F,leftSection:I,value:z,onClick:K,onKeyDown:L,disabled:u,color:d,style:p,classNames:C,styles:h,vars:H,mod:b,tabIndex:D,...y}=t,_=o(),{dir:x}=O(),S=U(),m=z===S.value,T=e=>{S.onChange(S.allowTabDeactivation&&z===S.value?null:z),K?.(e)},E={classNames:C,styles:h,props:t};return G.jsxs(ee,{...S.getStyles(`tab`,{className:n,style:p,variant:S.variant,...E}),disabled:u,unstyled:S.unstyled,variant:S.variant,mod:[{active:m,disabled:u,orientation:S.orientation,inverted:S.inverted,placement:S.orientation===`vertical`&&S.placement},b],role:`tab`,id:S.getTabId(z),"aria-selected":m,tabIndex:D===void 0?m||S.value===null?0:-1:D,"aria-controls":S.mountedPanels.current.has(z)?S.getPanelId(z):void 0,onClick:T,__vars:{"--tabs-color":d?j(d,_):void 0},onKeyDown:w({siblingSelector:`[role="tab"]`,parentSelector:`[role="tablist"]`,activateOnFocus:S.activateTabWithKeyboard,loop:S.loop,orientation:S.orientation||`horizontal`,dir:x,onKeyDown:L}),...y,children:[I&&G.jsx(`span`,{...S.getStyles(`tabSection`,E),"data-position":`left`,children:I}),r&&G.jsx(`span`,{...S.getStyles(`tabLabel`,E),children:r}),F&&G.jsx(`span`,{...S.getStyles(`tabSection`,E),"data-position":`right`,children:F})]})});J.classes=W,J.displayName=`@mantine/core/TabsTab`;var Y=`Tabs.Tab or Tabs.Panel component was rendered with invalid value or without value`,ae={keepMounted:!0,keepMountedMode:`activity`,orientation:`horizontal`,loop:!0,activateTabWithKeyboard:!0,variant:`default`,placement:`left`},X=t((e,{radius:t,color:n,autoContrast:r})=>({root:{"--tabs-radius":x(t),"--tabs-color":j(n,e),"--tabs-text-color":i(r,e)?p({color:n,theme:e,autoContrast:r}):void 0}})),Z=e(e=>{let t=f(`Tabs`,ae,e),{defaultValue:n,value:r,onChange:F,orientation:I,children:o,loop:K,id:L,activateTabWithKeyboard:u,allowTabDeactivation:p,variant:H,color:b,radius:D,inverted:y,placement:_,keepMounted:x,keepMountedMode:S,classNames:m,styles:w,unstyled:T,className:E,style:v,vars:O,autoContrast:ee,mod:k,attributes:A,...j}=t,i=h(L),N=g.useRef(new Set),P=function(){let[,e]=g.useReducer(re,0);return e}(),M=g.useCallback((e,t)=>{let n=N.current;t&&!n.has(e)?(n.add(e),P()):!t&&n.has(e)&&(n.delete(e),P())},[]),[l,a]=z({value:r,defaultValue:n,finalValue:null,onChange:F}),R=d({name:`Tabs`,props:t,classes:W,className:E,style:v,classNames:m,styles:w,unstyled:T,attributes:A,vars:O,varsResolver:X});return G.jsx(ie,{value:{placement:_,value:l,orientation:I,id:i,loop:K,activateTabWithKeyboard:u,getTabId:V(`${i}-tab`,Y),getPanelId:V(`${i}-panel`,Y),onChange:a,allowTabDeactivation:p,variant:H,color:b,radius:D,inverted:y,keepMounted:x,keepMountedMode:S,unstyled:T,getStyles:R,mountedPanels:N,setMountedPanel:M},children:G.jsx(C,{id:i,variant:H,mod:[{orientation:I,inverted:I===`horizontal`&&y,placement:I===`vertical`&&_},k],...R(`root`),...j,children:o})})});Z.classes=W,Z.varsResolver=X,Z.displayName=`@mantine/core/Tabs`,Z.Tab=J,Z.Panel=q,Z.List=c;var Q=Object.assign({"./code/direct/cqlsh.txt":`unzip $FILE -d bundle && cd bundle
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
`}),$={Python:`python`,Java:`java`,Go:`go`,Node:`node`,"C#":`csharp`,cqlsh:`cqlsh`},oe={certificate:`With its certificate`,password:`With a generated password`,none:`None`};function se(){let e=F(),t=I(),n=A(k,e,{follows:[`${t}/clusters`]}),r=n.data;return G.jsx(E,{title:K(e),parent:{label:`Bundles`,name:`${t}/bundles`},status:r&&G.jsx(B,{state:r.state,renewalDue:r.renewalDue}),actions:r&&G.jsxs(G.Fragment,{children:[G.jsx(s,{bundle:r}),G.jsx(te,{bundle:r}),G.jsx(R,{bundle:r})]}),children:G.jsx(v,{query:n,children:t=>G.jsxs(G.Fragment,{children:[G.jsx(a,{bundle:t}),G.jsx(b,{findings:t.warnings?.map(e=>({message:e}))}),G.jsx(ce,{bundle:t}),t.state===`active`&&G.jsx(le,{name:e}),G.jsx(_,{title:`Access`,children:G.jsx(M,{facts:{Application:t.application?G.jsx(l,{name:t.application}):`None: temporary access`,Cluster:K(t.cluster),Owner:H(t.owner),"Database roles":t.roles?.join(`, `),Login:oe[t.login],"Renew from":t.renewalDue?`Now`:t.renewTime&&G.jsx(m,{value:t.renewTime,exact:!0})}})})]})})})}function ce({bundle:e}){return G.jsx(_,{title:`Versions`,description:`Each version can be downloaded once. One that waits a day for that ends unused.`,children:G.jsx(N,{label:`Versions`,rows:[...e.versions??[]].reverse(),rowKey:({number:e})=>e,columns:{Version:({number:e,role:t})=>G.jsxs(G.Fragment,{children:[e,G.jsx(S,{children:t})]}),State:({state:e,detail:t})=>G.jsxs(G.Fragment,{children:[G.jsx(B,{state:e}),G.jsx(L,{text:t})]}),Downloaded:({downloadTime:e})=>e?G.jsx(m,{value:e}):`No`,Ends:({expireTime:e})=>G.jsx(m,{value:e}),"Last use":({lastUseTime:e})=>G.jsx(ne,{value:e}),"":({number:t})=>G.jsx(s,{bundle:e,version:t})}})})}function le({name:e}){let t=A(D,e,{follows:[e]}),n=t.data?.gateway===!1;return G.jsx(_,{title:`Connect`,description:n?`This file names no gateway, so the code connects straight to the nodes.`:void 0,children:G.jsx(v,{query:t,children:t=>G.jsx(ue,{snippets:function(e,t){let n=(t.contactPoints??[]).map(e=>JSON.stringify(e)).join(`, `);return Object.entries($).map(([r,F])=>[r,(t.gateway&&Q[`./code/gateway/${F}.txt`]||Q[`./code/direct/${F}.txt`]||``).replace(`$FILE`,e).replace(`$HOSTS`,n).replace(`$PORT`,t.port).trimEnd()])}(`secure-connect-${K(e)}.zip`,t)})})})}function ue({snippets:e}){return G.jsxs(Z,{defaultValue:`Python`,children:[G.jsx(Z.List,{mb:`sm`,"aria-label":`Driver`,children:e.map(([e])=>G.jsx(Z.Tab,{value:e,children:e},e))}),e.map(([e,t])=>G.jsx(Z.Panel,{value:e,children:G.jsx(P,{label:`code`,code:t})},e))]})}export{se as default};