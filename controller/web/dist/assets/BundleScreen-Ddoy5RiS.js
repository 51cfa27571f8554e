import{$c as e,Ac as _,Cc as s,Dc as t,Ec as M,I,L,Nc as n,Oc as c,Qc as l,R,S,Tc as f,U,Vc as m,Yc as h,b,cl as r,dt as v,fc as y,ft as x,g,gc as d,gr as C,hc as w,hr as T,kc as E,q,tl as O,us as k,ut as A,vc as j,zc as ee}from"./index-C9lv8akZ.js";import{i,t as N}from"./DataTable-DXORl-IE.js";import{t as P}from"./CodeBlock-CLkGvar0.js";import{t as F}from"./Facts-BjJCzuUl.js";import{t as z}from"./NameLink-BtGzsoXz.js";import{a,i as u,o,r as te,t as B}from"./BundleTable-KI0iF4wi.js";function V(e,t){return n=>{if(typeof n!=`string`||n.trim().length===0)throw Error(t);return`${e}-${n}`}}var H=r(O(),1),p=e=>(e+1)%1e6,[ne,W]=e(`Tabs component was not found in the tree`),G={root:`m_89d60db1`,"list--default":`m_576c9d4`,list:`m_89d33d6d`,tab:`m_4ec4dce6`,panel:`m_b0c91715`,tabSection:`m_fc420b1f`,tabLabel:`m_42bbd1ae`,"tab--default":`m_539e827b`,"list--outline":`m_6772fbd5`,"tab--outline":`m_b59ab47c`,"tab--pills":`m_c3381914`},K=t(),D=j(e=>{let t=f(`TabsList`,null,e),{children:n,className:r,grow:M,justify:I,classNames:L,styles:s,style:c,mod:l,...R}=t,S=W();return K.jsx(d,{...S.getStyles(`list`,{className:r,style:c,classNames:L,styles:s,props:t,variant:S.variant}),role:`tablist`,variant:S.variant,mod:[{grow:M,orientation:S.orientation,placement:S.orientation===`vertical`&&S.placement,inverted:S.inverted},l],"aria-orientation":S.orientation,__vars:{"--tabs-justify":I},...R,children:n})});D.classes=G,D.displayName=`@mantine/core/TabsList`;var J=j(e=>{let t=f(`TabsPanel`,null,e),{children:n,className:r,value:M,classNames:I,styles:L,style:s,mod:l,keepMounted:R,...S}=t,U=c(),m=W();H.useEffect(()=>(m.setMountedPanel(M,!0),()=>{m.setMountedPanel(M,!1)}),[M]);let h=m.value===M,b=m.keepMounted||R,_=m.keepMountedMode!==`display-none`,v=b&&_&&U!==`test`?K.jsx(H.Activity,{mode:h?`visible`:`hidden`,children:n}):b||h?n:null;return K.jsx(d,{...m.getStyles(`panel`,{className:r,classNames:I,styles:L,style:[s,h?void 0:{display:`none`}],props:t}),mod:[{orientation:m.orientation},l],role:`tabpanel`,id:m.getPanelId(M),"aria-labelledby":m.getTabId(M),...S,children:v})});J.classes=G,J.displayName=`@mantine/core/TabsPanel`;var Y=j(e=>{let t=f(`TabsTab`,null,e),{className:n,children:r,rightSection:I,leftSection:L,value:s,onClick:c,onKeyDown:R,disabled:S,color:U,style:m,classNames:h,styles:b,vars:v,mod:x,tabIndex:g,...d}=t,C=M(),{dir:T}=w(),E=W(),q=s===E.value,O=e=>{E.onChange(E.allowTabDeactivation&&s===E.value?null:s),c?.(e)},k={classNames:h,styles:b,props:t};return K.jsxs(y,{...E.getStyles(`tab`,{className:n,style:m,variant:E.variant,...k}),disabled:S,unstyled:E.unstyled,variant:E.variant,mod:[{active:q,disabled:S,orientation:E.orientation,inverted:E.inverted,placement:E.orientation===`vertical`&&E.placement},x],role:`tab`,id:E.getTabId(s),"aria-selected":q,tabIndex:g===void 0?q||E.value===null?0:-1:g,"aria-controls":E.mountedPanels.current.has(s)?E.getPanelId(s):void 0,onClick:O,__vars:{"--tabs-color":U?_(U,C):void 0},onKeyDown:l({siblingSelector:`[role="tab"]`,parentSelector:`[role="tablist"]`,activateOnFocus:E.activateTabWithKeyboard,loop:E.loop,orientation:E.orientation||`horizontal`,dir:T,onKeyDown:R}),...d,children:[L&&K.jsx(`span`,{...E.getStyles(`tabSection`,k),"data-position":`left`,children:L}),r&&K.jsx(`span`,{...E.getStyles(`tabLabel`,k),children:r}),I&&K.jsx(`span`,{...E.getStyles(`tabSection`,k),"data-position":`right`,children:I})]})});Y.classes=G,Y.displayName=`@mantine/core/TabsTab`;var X=`Tabs.Tab or Tabs.Panel component was rendered with invalid value or without value`,re={keepMounted:!0,keepMountedMode:`activity`,orientation:`horizontal`,loop:!0,activateTabWithKeyboard:!0,variant:`default`,placement:`left`},Z=n((e,{radius:t,color:n,autoContrast:r})=>({root:{"--tabs-radius":h(t),"--tabs-color":_(n,e),"--tabs-text-color":i(r,e)?E({color:n,theme:e,autoContrast:r}):void 0}})),Q=j(e=>{let t=f(`Tabs`,re,e),{defaultValue:n,value:r,onChange:M,orientation:I,children:L,loop:c,id:l,activateTabWithKeyboard:R,allowTabDeactivation:S,variant:U,color:h,radius:b,inverted:_,placement:v,keepMounted:y,keepMountedMode:x,classNames:g,styles:C,unstyled:w,className:T,style:E,vars:q,autoContrast:O,mod:k,attributes:A,...j}=t,i=m(l),N=H.useRef(new Set),P=function(){let[,e]=H.useReducer(p,0);return e}(),F=H.useCallback((e,t)=>{let n=N.current;t&&!n.has(e)?(n.add(e),P()):!t&&n.has(e)&&(n.delete(e),P())},[]),[z,a]=ee({value:r,defaultValue:n,finalValue:null,onChange:M}),u=s({name:`Tabs`,props:t,classes:G,className:T,style:E,classNames:g,styles:C,unstyled:w,attributes:A,vars:q,varsResolver:Z});return K.jsx(ne,{value:{placement:v,value:z,orientation:I,id:i,loop:c,activateTabWithKeyboard:R,getTabId:V(`${i}-tab`,X),getPanelId:V(`${i}-panel`,X),onChange:a,allowTabDeactivation:S,variant:U,color:h,radius:b,inverted:_,keepMounted:y,keepMountedMode:x,unstyled:w,getStyles:u,mountedPanels:N,setMountedPanel:F},children:K.jsx(d,{id:i,variant:U,mod:[{orientation:I,inverted:I===`horizontal`&&_,placement:I===`vertical`&&v},k],...u(`root`),...j,children:L})})});Q.classes=G,Q.varsResolver=Z,Q.displayName=`@mantine/core/Tabs`,Q.Tab=Y,Q.Panel=J,Q.List=D;var $=Object.assign({"./code/direct/cqlsh.txt":`unzip $FILE -d bundle && cd bundle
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
`,"./code/gateway/go.txt":`// gocql cannot open a bundle: copy the package test/harness/bundledial from CSM's source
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
`}),ie={Python:`python`,Java:`java`,Go:`go`,Node:`node`,"C#":`csharp`,cqlsh:`cqlsh`},ae={certificate:`With its certificate`,password:`With a generated password`,none:`None`};function oe(){let e=I(),t=L(),n=k(T,e,{follows:[`${t}/clusters`]}),r=n.data;return K.jsx(v,{title:q(e),parent:{label:`Bundles`,name:`${t}/bundles`},status:r&&K.jsx(B,{state:r.state,renewalDue:r.renewalDue}),actions:r&&K.jsxs(K.Fragment,{children:[K.jsx(o,{bundle:r}),K.jsx(a,{bundle:r}),K.jsx(u,{bundle:r})]}),children:K.jsx(b,{query:n,children:t=>K.jsxs(K.Fragment,{children:[K.jsx(S,{findings:t.warnings?.map(e=>({message:e}))}),K.jsx(se,{bundle:t}),t.state===`active`&&K.jsx(ce,{name:e}),K.jsx(x,{title:`Access`,children:K.jsx(F,{facts:{Application:t.application?K.jsx(z,{name:t.application}):`None: temporary access`,Cluster:q(t.cluster),Owner:U(t.owner),"Database roles":t.roles?.join(`, `),Login:ae[t.login],"Renew from":t.renewTime&&K.jsx(g,{value:t.renewTime,exact:!0})}})})]})})})}function se({bundle:e}){return K.jsx(x,{title:`Versions`,description:`Each version can be downloaded once. One that waits a day for that ends unused.`,children:K.jsx(N,{label:`Versions`,rows:[...e.versions??[]].reverse(),rowKey:({number:e})=>e,columns:{Version:({number:e,role:t})=>K.jsxs(K.Fragment,{children:[e,K.jsx(A,{children:t})]}),State:({state:e,detail:t})=>K.jsxs(K.Fragment,{children:[K.jsx(B,{state:e}),K.jsx(R,{text:t})]}),Downloaded:({downloadTime:e})=>e?K.jsx(g,{value:e}):`No`,Ends:({expireTime:e})=>K.jsx(g,{value:e}),"Last use":({lastUseTime:e})=>K.jsx(te,{value:e}),"":({number:t})=>K.jsx(o,{bundle:e,version:t})}})})}function ce({name:e}){let t=k(C,e,{follows:[e]}),n=t.data?.gateway===!1;return K.jsx(x,{title:`Connect`,description:n?`This file names no gateway, so the code connects straight to the nodes.`:void 0,children:K.jsx(b,{query:t,children:t=>K.jsx(le,{snippets:function(e,t){let n=(t.contactPoints??[]).map(e=>JSON.stringify(e)).join(`, `);return Object.entries(ie).map(([r,M])=>[r,(t.gateway&&$[`./code/gateway/${M}.txt`]||$[`./code/direct/${M}.txt`]||``).replace(`$FILE`,e).replace(`$HOSTS`,n).replace(`$PORT`,t.port).trimEnd()])}(`secure-connect-${q(e)}.zip`,t)})})})}function le({snippets:e}){return K.jsxs(Q,{defaultValue:`Python`,children:[K.jsx(Q.List,{mb:`sm`,"aria-label":`Driver`,children:e.map(([e])=>K.jsx(Q.Tab,{value:e,children:e},e))}),e.map(([e,t])=>K.jsx(Q.Panel,{value:e,children:K.jsx(P,{label:`code`,code:t})},e))]})}export{oe as default};