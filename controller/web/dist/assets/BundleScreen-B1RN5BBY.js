import{Bc as h,Ds as N,El as e,F,Fc as t,Gc as R,H,Hc as B,I,K as l,Kc as u,L,Mc as f,Nc as p,Uc as m,Wc as n,Xc as r,_l as _,al as A,b,br as y,dt as x,gl as S,kc as C,lt as w,m as T,nl as E,pl as D,qc as O,ut as k,v,xr as j,yl as M}from"./index-Bdp0AlTm.js";import{i,t as P}from"./DataTable-CBf8J2Xp.js";import{t as g}from"./CodeBlock-BzBceHE6.js";import{t as c}from"./Facts-CScfjwV_.js";import{t as d}from"./NameLink-DQ-ePwD_.js";import{a,i as z,o as ee,r as te,s,t as V}from"./BundleTable-BUVPniwR.js";function o(e,t){return n=>{if(typeof n!=`string`||n.trim().length===0)throw Error(t);return`${e}-${n}`}}var U=e(M(),1),ne=e=>(e+1)%1e6,[re,W]=_(`Tabs component was not found in the tree`),G={root:`m_89d60db1`,"list--default":`m_576c9d4`,list:`m_89d33d6d`,tab:`m_4ec4dce6`,panel:`m_b0c91715`,tabSection:`m_fc420b1f`,tabLabel:`m_42bbd1ae`,"tab--default":`m_539e827b`,"list--outline":`m_6772fbd5`,"tab--outline":`m_b59ab47c`,"tab--pills":`m_c3381914`},K=n(),q=t(e=>{let t=B(`TabsList`,null,e),{children:n,className:r,grow:N,justify:R,classNames:H,styles:I,style:l,mod:u,...L}=t,f=W();return K.jsx(p,{...f.getStyles(`list`,{className:r,style:l,classNames:H,styles:I,props:t,variant:f.variant}),role:`tablist`,variant:f.variant,mod:[{grow:N,orientation:f.orientation,placement:f.orientation===`vertical`&&f.placement,inverted:f.inverted},u],"aria-orientation":f.orientation,__vars:{"--tabs-justify":R},...L,children:n})});q.classes=G,q.displayName=`@mantine/core/TabsList`;var J=t(e=>{let t=B(`TabsPanel`,null,e),{children:n,className:r,value:N,classNames:H,styles:I,style:l,mod:u,keepMounted:L,...f}=t,m=R(),h=W();U.useEffect(()=>(h.setMountedPanel(N,!0),()=>{h.setMountedPanel(N,!1)}),[N]);let F=h.value===N,_=h.keepMounted||L,A=h.keepMountedMode!==`display-none`,b=_&&A&&m!==`test`?K.jsx(U.Activity,{mode:F?`visible`:`hidden`,children:n}):_||F?n:null;return K.jsx(p,{...h.getStyles(`panel`,{className:r,classNames:H,styles:I,style:[l,F?void 0:{display:`none`}],props:t}),mod:[{orientation:h.orientation},u],role:`tabpanel`,id:h.getPanelId(N),"aria-labelledby":h.getTabId(N),...f,children:b})});J.classes=G,J.displayName=`@mantine/core/TabsPanel`;var Y=t(e=>{let t=B(`TabsTab`,null,e),{className:n,children:r,rightSection:N,leftSection:R,value:H,onClick:I,onKeyDown:l,disabled:u,color:L,style:p,classNames:h,styles:F,vars:_,mod:A,tabIndex:b,...y}=t,x=m(),{dir:w}=f(),T=W(),E=H===T.value,D=e=>{T.onChange(T.allowTabDeactivation&&H===T.value?null:H),I?.(e)},k={classNames:h,styles:F,props:t};return K.jsxs(C,{...T.getStyles(`tab`,{className:n,style:p,variant:T.variant,...k}),disabled:u,unstyled:T.unstyled,variant:T.variant,mod:[{active:E,disabled:u,orientation:T.orientation,inverted:T.inverted,placement:T.orientation===`vertical`&&T.placement},A],role:`tab`,id:T.getTabId(H),"aria-selected":E,tabIndex:b===void 0?E||T.value===null?0:-1:b,"aria-controls":T.mountedPanels.current.has(H)?T.getPanelId(H):void 0,onClick:D,__vars:{"--tabs-color":L?O(L,x):void 0},onKeyDown:S({siblingSelector:`[role="tab"]`,parentSelector:`[role="tablist"]`,activateOnFocus:T.activateTabWithKeyboard,loop:T.loop,orientation:T.orientation||`horizontal`,dir:w,onKeyDown:l}),...y,children:[R&&K.jsx(`span`,{...T.getStyles(`tabSection`,k),"data-position":`left`,children:R}),r&&K.jsx(`span`,{...T.getStyles(`tabLabel`,k),children:r}),N&&K.jsx(`span`,{...T.getStyles(`tabSection`,k),"data-position":`right`,children:N})]})});Y.classes=G,Y.displayName=`@mantine/core/TabsTab`;var X=`Tabs.Tab or Tabs.Panel component was rendered with invalid value or without value`,ie={keepMounted:!0,keepMountedMode:`activity`,orientation:`horizontal`,loop:!0,activateTabWithKeyboard:!0,variant:`default`,placement:`left`},Z=r((e,{radius:t,color:n,autoContrast:r})=>({root:{"--tabs-radius":D(t),"--tabs-color":O(n,e),"--tabs-text-color":i(r,e)?u({color:n,theme:e,autoContrast:r}):void 0}})),Q=t(e=>{let t=B(`Tabs`,ie,e),{defaultValue:n,value:r,onChange:N,orientation:R,children:H,loop:I,id:l,activateTabWithKeyboard:u,allowTabDeactivation:L,variant:f,color:m,radius:F,inverted:_,placement:b,keepMounted:y,keepMountedMode:x,classNames:S,styles:C,unstyled:w,className:T,style:D,vars:O,autoContrast:k,mod:v,attributes:j,...M}=t,i=A(l),P=U.useRef(new Set),g=function(){let[,e]=U.useReducer(ne,0);return e}(),c=U.useCallback((e,t)=>{let n=P.current;t&&!n.has(e)?(n.add(e),g()):!t&&n.has(e)&&(n.delete(e),g())},[]),[d,a]=E({value:r,defaultValue:n,finalValue:null,onChange:N}),z=h({name:`Tabs`,props:t,classes:G,className:T,style:D,classNames:S,styles:C,unstyled:w,attributes:j,vars:O,varsResolver:Z});return K.jsx(re,{value:{placement:b,value:d,orientation:R,id:i,loop:I,activateTabWithKeyboard:u,getTabId:o(`${i}-tab`,X),getPanelId:o(`${i}-panel`,X),onChange:a,allowTabDeactivation:L,variant:f,color:m,radius:F,inverted:_,keepMounted:y,keepMountedMode:x,unstyled:w,getStyles:z,mountedPanels:P,setMountedPanel:c},children:K.jsx(p,{id:i,variant:f,mod:[{orientation:R,inverted:R===`horizontal`&&_,placement:R===`vertical`&&b},v],...z(`root`),...M,children:H})})});Q.classes=G,Q.varsResolver=Z,Q.displayName=`@mantine/core/Tabs`,Q.Tab=Y,Q.Panel=J,Q.List=q;var $=Object.assign({"./code/direct/cqlsh.txt":`unzip $FILE -d bundle && cd bundle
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
`}),ae={Python:`python`,Java:`java`,Go:`go`,Node:`node`,"C#":`csharp`,cqlsh:`cqlsh`},oe={certificate:`With its certificate`,password:`With a generated password`,none:`None`};function se(){let e=F(),t=I(),n=N(y,e,{follows:[`${t}/clusters`]}),r=n.data;return K.jsx(k,{title:l(e),parent:{label:`Bundles`,name:`${t}/bundles`},status:r&&K.jsx(V,{state:r.state,renewalDue:r.renewalDue}),actions:r&&K.jsxs(K.Fragment,{children:[K.jsx(s,{bundle:r}),K.jsx(ee,{bundle:r}),K.jsx(z,{bundle:r})]}),children:K.jsx(v,{query:n,children:t=>K.jsxs(K.Fragment,{children:[K.jsx(a,{bundle:t}),K.jsx(b,{findings:t.warnings?.map(e=>({message:e}))}),K.jsx(ce,{bundle:t}),t.state===`active`&&K.jsx(le,{name:e}),K.jsx(x,{title:`Access`,children:K.jsx(c,{facts:{Application:t.application?K.jsx(d,{name:t.application}):`None: temporary access`,Cluster:l(t.cluster),Owner:H(t.owner),"Database roles":t.roles?.join(`, `),Login:oe[t.login],"Renew from":t.renewalDue?`Now`:t.renewTime&&K.jsx(T,{value:t.renewTime,exact:!0})}})})]})})})}function ce({bundle:e}){return K.jsx(x,{title:`Versions`,description:`Each version can be downloaded once. Download it within 24 hours.`,children:K.jsx(P,{label:`Versions`,rows:[...e.versions??[]].reverse(),rowKey:({number:e})=>e,columns:{Version:({number:e,role:t})=>K.jsxs(K.Fragment,{children:[e,K.jsx(w,{children:t})]}),State:({state:e,detail:t})=>K.jsxs(K.Fragment,{children:[K.jsx(V,{state:e}),K.jsx(L,{text:t})]}),Downloaded:({downloadTime:e})=>e?K.jsx(T,{value:e}):`No`,Ends:({expireTime:e})=>K.jsx(T,{value:e}),"Last use":({lastUseTime:e})=>K.jsx(te,{value:e}),"":({number:t})=>K.jsx(s,{bundle:e,version:t})}})})}function le({name:e}){let t=N(j,e,{follows:[e]}),n=t.data?.gateway===!1;return K.jsx(x,{title:`Connect`,description:n?`This file names no gateway, so the code connects straight to the nodes.`:void 0,children:K.jsx(v,{query:t,children:t=>K.jsx(ue,{snippets:function(e,t){let n=(t.contactPoints??[]).map(e=>JSON.stringify(e)).join(`, `);return Object.entries(ae).map(([r,N])=>[r,(t.gateway&&$[`./code/gateway/${N}.txt`]||$[`./code/direct/${N}.txt`]||``).replace(`$FILE`,e).replace(`$HOSTS`,n).replace(`$PORT`,t.port).trimEnd()])}(`secure-connect-${l(e)}.zip`,t)})})})}function ue({snippets:e}){return K.jsxs(Q,{defaultValue:`Python`,children:[K.jsx(Q.List,{mb:`sm`,"aria-label":`Driver`,children:e.map(([e])=>K.jsx(Q.Tab,{value:e,children:e},e))}),e.map(([e,t])=>K.jsx(Q.Panel,{value:e,children:K.jsx(g,{label:`code`,code:t})},e))]})}export{se as default};