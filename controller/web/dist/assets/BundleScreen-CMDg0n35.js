import{Es as d,F,Gc as p,H,Hc as M,I,K as z,Kc as B,L,Mc as l,Oc as u,Pc as e,Tl as t,Uc as n,Vc as m,Wc as h,Yc as r,b,br as k,dt as y,fl as _,gl as x,hl as S,il as C,jc as w,lt as T,m as E,tl as D,ut as O,v,vl as A,xr as j,zc as ee}from"./index-Cnd60Abd.js";import{i,t as N}from"./DataTable-DTUgZ6hh.js";import{t as P}from"./CodeBlock-iOgPg8tq.js";import{t as f}from"./Facts-KLFPGVot.js";import{t as c}from"./NameLink-NpUDHKau.js";import{a,i as R,o,r as te,s,t as V}from"./BundleTable-BslT7-B4.js";function g(e,t){return n=>{if(typeof n!=`string`||n.trim().length===0)throw Error(t);return`${e}-${n}`}}var U=t(A(),1),ne=e=>(e+1)%1e6,[re,W]=x(`Tabs component was not found in the tree`),G={root:`m_89d60db1`,"list--default":`m_576c9d4`,list:`m_89d33d6d`,tab:`m_4ec4dce6`,panel:`m_b0c91715`,tabSection:`m_fc420b1f`,tabLabel:`m_42bbd1ae`,"tab--default":`m_539e827b`,"list--outline":`m_6772fbd5`,"tab--outline":`m_b59ab47c`,"tab--pills":`m_c3381914`},K=n(),q=e(e=>{let t=m(`TabsList`,null,e),{children:n,className:r,grow:M,justify:I,classNames:z,styles:B,style:L,mod:u,...d}=t,F=W();return K.jsx(l,{...F.getStyles(`list`,{className:r,style:L,classNames:z,styles:B,props:t,variant:F.variant}),role:`tablist`,variant:F.variant,mod:[{grow:M,orientation:F.orientation,placement:F.orientation===`vertical`&&F.placement,inverted:F.inverted},u],"aria-orientation":F.orientation,__vars:{"--tabs-justify":I},...d,children:n})});q.classes=G,q.displayName=`@mantine/core/TabsList`;var J=e(e=>{let t=m(`TabsPanel`,null,e),{children:n,className:r,value:M,classNames:I,styles:z,style:B,mod:L,keepMounted:u,...d}=t,F=h(),p=W();U.useEffect(()=>(p.setMountedPanel(M,!0),()=>{p.setMountedPanel(M,!1)}),[M]);let H=p.value===M,b=p.keepMounted||u,k=p.keepMountedMode!==`display-none`,y=b&&k&&F!==`test`?K.jsx(U.Activity,{mode:H?`visible`:`hidden`,children:n}):b||H?n:null;return K.jsx(l,{...p.getStyles(`panel`,{className:r,classNames:I,styles:z,style:[B,H?void 0:{display:`none`}],props:t}),mod:[{orientation:p.orientation},L],role:`tabpanel`,id:p.getPanelId(M),"aria-labelledby":p.getTabId(M),...d,children:y})});J.classes=G,J.displayName=`@mantine/core/TabsPanel`;var Y=e(e=>{let t=m(`TabsTab`,null,e),{className:n,children:r,rightSection:I,leftSection:z,value:L,onClick:l,onKeyDown:d,disabled:F,color:p,style:h,classNames:H,styles:b,vars:k,mod:y,tabIndex:_,...x}=t,C=M(),{dir:T}=w(),E=W(),D=L===E.value,O=e=>{E.onChange(E.allowTabDeactivation&&L===E.value?null:L),l?.(e)},v={classNames:H,styles:b,props:t};return K.jsxs(u,{...E.getStyles(`tab`,{className:n,style:h,variant:E.variant,...v}),disabled:F,unstyled:E.unstyled,variant:E.variant,mod:[{active:D,disabled:F,orientation:E.orientation,inverted:E.inverted,placement:E.orientation===`vertical`&&E.placement},y],role:`tab`,id:E.getTabId(L),"aria-selected":D,tabIndex:_===void 0?D||E.value===null?0:-1:_,"aria-controls":E.mountedPanels.current.has(L)?E.getPanelId(L):void 0,onClick:O,__vars:{"--tabs-color":p?B(p,C):void 0},onKeyDown:S({siblingSelector:`[role="tab"]`,parentSelector:`[role="tablist"]`,activateOnFocus:E.activateTabWithKeyboard,loop:E.loop,orientation:E.orientation||`horizontal`,dir:T,onKeyDown:d}),...x,children:[z&&K.jsx(`span`,{...E.getStyles(`tabSection`,v),"data-position":`left`,children:z}),r&&K.jsx(`span`,{...E.getStyles(`tabLabel`,v),children:r}),I&&K.jsx(`span`,{...E.getStyles(`tabSection`,v),"data-position":`right`,children:I})]})});Y.classes=G,Y.displayName=`@mantine/core/TabsTab`;var X=`Tabs.Tab or Tabs.Panel component was rendered with invalid value or without value`,ie={keepMounted:!0,keepMountedMode:`activity`,orientation:`horizontal`,loop:!0,activateTabWithKeyboard:!0,variant:`default`,placement:`left`},Z=r((e,{radius:t,color:n,autoContrast:r})=>({root:{"--tabs-radius":_(t),"--tabs-color":B(n,e),"--tabs-text-color":i(r,e)?p({color:n,theme:e,autoContrast:r}):void 0}})),Q=e(e=>{let t=m(`Tabs`,ie,e),{defaultValue:n,value:r,onChange:M,orientation:I,children:z,loop:B,id:L,activateTabWithKeyboard:u,allowTabDeactivation:d,variant:F,color:p,radius:h,inverted:H,placement:b,keepMounted:k,keepMountedMode:y,classNames:_,styles:x,unstyled:S,className:w,style:T,vars:E,autoContrast:O,mod:v,attributes:A,...j}=t,i=C(L),N=U.useRef(new Set),P=function(){let[,e]=U.useReducer(ne,0);return e}(),f=U.useCallback((e,t)=>{let n=N.current;t&&!n.has(e)?(n.add(e),P()):!t&&n.has(e)&&(n.delete(e),P())},[]),[c,a]=D({value:r,defaultValue:n,finalValue:null,onChange:M}),R=ee({name:`Tabs`,props:t,classes:G,className:w,style:T,classNames:_,styles:x,unstyled:S,attributes:A,vars:E,varsResolver:Z});return K.jsx(re,{value:{placement:b,value:c,orientation:I,id:i,loop:B,activateTabWithKeyboard:u,getTabId:g(`${i}-tab`,X),getPanelId:g(`${i}-panel`,X),onChange:a,allowTabDeactivation:d,variant:F,color:p,radius:h,inverted:H,keepMounted:k,keepMountedMode:y,unstyled:S,getStyles:R,mountedPanels:N,setMountedPanel:f},children:K.jsx(l,{id:i,variant:F,mod:[{orientation:I,inverted:I===`horizontal`&&H,placement:I===`vertical`&&b},v],...R(`root`),...j,children:z})})});Q.classes=G,Q.varsResolver=Z,Q.displayName=`@mantine/core/Tabs`,Q.Tab=Y,Q.Panel=J,Q.List=q;var $=Object.assign({"./code/direct/cqlsh.txt":`unzip $FILE -d bundle && cd bundle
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
`}),ae={Python:`python`,Java:`java`,Go:`go`,Node:`node`,"C#":`csharp`,cqlsh:`cqlsh`},oe={certificate:`With its certificate`,password:`With a generated password`,none:`None`};function se(){let e=F(),t=I(),n=d(k,e,{follows:[`${t}/clusters`]}),r=n.data;return K.jsx(O,{title:z(e),parent:{label:`Bundles`,name:`${t}/bundles`},status:r&&K.jsx(V,{state:r.state,renewalDue:r.renewalDue}),actions:r&&K.jsxs(K.Fragment,{children:[K.jsx(s,{bundle:r}),K.jsx(o,{bundle:r}),K.jsx(R,{bundle:r})]}),children:K.jsx(v,{query:n,children:t=>K.jsxs(K.Fragment,{children:[K.jsx(a,{bundle:t}),K.jsx(b,{findings:t.warnings?.map(e=>({message:e}))}),K.jsx(ce,{bundle:t}),t.state===`active`&&K.jsx(le,{name:e}),K.jsx(y,{title:`Access`,children:K.jsx(f,{facts:{Application:t.application?K.jsx(c,{name:t.application}):`None: temporary access`,Cluster:z(t.cluster),Owner:H(t.owner),"Database roles":t.roles?.join(`, `),Login:oe[t.login],"Renew from":t.renewalDue?`Now`:t.renewTime&&K.jsx(E,{value:t.renewTime,exact:!0})}})})]})})})}function ce({bundle:e}){return K.jsx(y,{title:`Versions`,description:`Each version can be downloaded once. Download it within 24 hours.`,children:K.jsx(N,{label:`Versions`,rows:[...e.versions??[]].reverse(),rowKey:({number:e})=>e,columns:{Version:({number:e,role:t})=>K.jsxs(K.Fragment,{children:[e,K.jsx(T,{children:t})]}),State:({state:e,detail:t})=>K.jsxs(K.Fragment,{children:[K.jsx(V,{state:e}),K.jsx(L,{text:t})]}),Downloaded:({downloadTime:e})=>e?K.jsx(E,{value:e}):`No`,Ends:({expireTime:e})=>K.jsx(E,{value:e}),"Last use":({lastUseTime:e})=>K.jsx(te,{value:e}),"":({number:t})=>K.jsx(s,{bundle:e,version:t})}})})}function le({name:e}){let t=d(j,e,{follows:[e]}),n=t.data?.gateway===!1;return K.jsx(y,{title:`Connect`,description:n?`This file names no gateway, so the code connects straight to the nodes.`:void 0,children:K.jsx(v,{query:t,children:t=>K.jsx(ue,{snippets:function(e,t){let n=(t.contactPoints??[]).map(e=>JSON.stringify(e)).join(`, `);return Object.entries(ae).map(([r,M])=>[r,(t.gateway&&$[`./code/gateway/${M}.txt`]||$[`./code/direct/${M}.txt`]||``).replace(`$FILE`,e).replace(`$HOSTS`,n).replace(`$PORT`,t.port).trimEnd()])}(`secure-connect-${z(e)}.zip`,t)})})})}function ue({snippets:e}){return K.jsxs(Q,{defaultValue:`Python`,children:[K.jsx(Q.List,{mb:`sm`,"aria-label":`Driver`,children:e.map(([e])=>K.jsx(Q.Tab,{value:e,children:e},e))}),e.map(([e,t])=>K.jsx(Q.Panel,{value:e,children:K.jsx(P,{label:`code`,code:t})},e))]})}export{se as default};