import{Ac as T,Dc as x,Fc as e,I,L,Mc as s,Oc as B,R,S,Tc as l,U,Uc as d,Vc as f,Zc as p,_c as m,b,bc as t,dt as _,el as v,fs as y,ft as h,g,gr as c,hr as C,jc as w,kc as n,mc as E,q,rl as r,tl as k,ul as A,ut as j,vc as M}from"./index-Cq2Ja7O7.js";import{i,t as P}from"./DataTable-uougLBjz.js";import{t as F}from"./CodeBlock-B4Z-lj3g.js";import{t as O}from"./Facts-CburWDsx.js";import{t as N}from"./NameLink-KyLrFGfW.js";import{a,i as z,o,r as ee,t as V}from"./BundleTable-CuhtWvzO.js";function H(e,t){return n=>{if(typeof n!=`string`||n.trim().length===0)throw Error(t);return`${e}-${n}`}}var u=A(r(),1),te=e=>(e+1)%1e6,[ne,W]=k(`Tabs component was not found in the tree`),G={root:`m_89d60db1`,"list--default":`m_576c9d4`,list:`m_89d33d6d`,tab:`m_4ec4dce6`,panel:`m_b0c91715`,tabSection:`m_fc420b1f`,tabLabel:`m_42bbd1ae`,"tab--default":`m_539e827b`,"list--outline":`m_6772fbd5`,"tab--outline":`m_b59ab47c`,"tab--pills":`m_c3381914`},K=n(),D=t(e=>{let t=x(`TabsList`,null,e),{children:n,className:r,grow:L,justify:s,classNames:B,styles:R,style:S,mod:l,...U}=t,d=W();return K.jsx(M,{...d.getStyles(`list`,{className:r,style:S,classNames:B,styles:R,props:t,variant:d.variant}),role:`tablist`,variant:d.variant,mod:[{grow:L,orientation:d.orientation,placement:d.orientation===`vertical`&&d.placement,inverted:d.inverted},l],"aria-orientation":d.orientation,__vars:{"--tabs-justify":s},...U,children:n})});D.classes=G,D.displayName=`@mantine/core/TabsList`;var J=t(e=>{let t=x(`TabsPanel`,null,e),{children:n,className:r,value:L,classNames:s,styles:B,style:R,mod:S,keepMounted:l,...U}=t,d=T(),f=W();u.useEffect(()=>(f.setMountedPanel(L,!0),()=>{f.setMountedPanel(L,!1)}),[L]);let p=f.value===L,m=f.keepMounted||l,b=f.keepMountedMode!==`display-none`,_=m&&b&&d!==`test`?K.jsx(u.Activity,{mode:p?`visible`:`hidden`,children:n}):m||p?n:null;return K.jsx(M,{...f.getStyles(`panel`,{className:r,classNames:s,styles:B,style:[R,p?void 0:{display:`none`}],props:t}),mod:[{orientation:f.orientation},S],role:`tabpanel`,id:f.getPanelId(L),"aria-labelledby":f.getTabId(L),...U,children:_})});J.classes=G,J.displayName=`@mantine/core/TabsPanel`;var Y=t(e=>{let t=x(`TabsTab`,null,e),{className:n,children:r,rightSection:L,leftSection:R,value:S,onClick:l,onKeyDown:U,disabled:d,color:f,style:p,classNames:b,styles:_,vars:y,mod:h,tabIndex:g,...c}=t,C=B(),{dir:w}=m(),T=W(),q=S===T.value,I=e=>{T.onChange(T.allowTabDeactivation&&S===T.value?null:S),l?.(e)},k={classNames:b,styles:_,props:t};return K.jsxs(E,{...T.getStyles(`tab`,{className:n,style:p,variant:T.variant,...k}),disabled:d,unstyled:T.unstyled,variant:T.variant,mod:[{active:q,disabled:d,orientation:T.orientation,inverted:T.inverted,placement:T.orientation===`vertical`&&T.placement},h],role:`tab`,id:T.getTabId(S),"aria-selected":q,tabIndex:g===void 0?q||T.value===null?0:-1:g,"aria-controls":T.mountedPanels.current.has(S)?T.getPanelId(S):void 0,onClick:I,__vars:{"--tabs-color":f?s(f,C):void 0},onKeyDown:v({siblingSelector:`[role="tab"]`,parentSelector:`[role="tablist"]`,activateOnFocus:T.activateTabWithKeyboard,loop:T.loop,orientation:T.orientation||`horizontal`,dir:w,onKeyDown:U}),...c,children:[R&&K.jsx(`span`,{...T.getStyles(`tabSection`,k),"data-position":`left`,children:R}),r&&K.jsx(`span`,{...T.getStyles(`tabLabel`,k),children:r}),L&&K.jsx(`span`,{...T.getStyles(`tabSection`,k),"data-position":`right`,children:L})]})});Y.classes=G,Y.displayName=`@mantine/core/TabsTab`;var X=`Tabs.Tab or Tabs.Panel component was rendered with invalid value or without value`,re={keepMounted:!0,keepMountedMode:`activity`,orientation:`horizontal`,loop:!0,activateTabWithKeyboard:!0,variant:`default`,placement:`left`},Z=e((e,{radius:t,color:n,autoContrast:r})=>({root:{"--tabs-radius":p(t),"--tabs-color":s(n,e),"--tabs-text-color":i(r,e)?w({color:n,theme:e,autoContrast:r}):void 0}})),Q=t(e=>{let t=x(`Tabs`,re,e),{defaultValue:n,value:r,onChange:L,orientation:s,children:B,loop:R,id:S,activateTabWithKeyboard:U,allowTabDeactivation:p,variant:m,color:b,radius:_,inverted:v,placement:y,keepMounted:h,keepMountedMode:g,classNames:c,styles:C,unstyled:w,className:T,style:E,vars:q,autoContrast:I,mod:k,attributes:A,...j}=t,i=d(S),P=u.useRef(new Set),F=function(){let[,e]=u.useReducer(te,0);return e}(),O=u.useCallback((e,t)=>{let n=P.current;t&&!n.has(e)?(n.add(e),F()):!t&&n.has(e)&&(n.delete(e),F())},[]),[N,a]=f({value:r,defaultValue:n,finalValue:null,onChange:L}),z=l({name:`Tabs`,props:t,classes:G,className:T,style:E,classNames:c,styles:C,unstyled:w,attributes:A,vars:q,varsResolver:Z});return K.jsx(ne,{value:{placement:y,value:N,orientation:s,id:i,loop:R,activateTabWithKeyboard:U,getTabId:H(`${i}-tab`,X),getPanelId:H(`${i}-panel`,X),onChange:a,allowTabDeactivation:p,variant:m,color:b,radius:_,inverted:v,keepMounted:h,keepMountedMode:g,unstyled:w,getStyles:z,mountedPanels:P,setMountedPanel:O},children:K.jsx(M,{id:i,variant:m,mod:[{orientation:s,inverted:s===`horizontal`&&v,placement:s===`vertical`&&y},k],...z(`root`),...j,children:B})})});Q.classes=G,Q.varsResolver=Z,Q.displayName=`@mantine/core/Tabs`,Q.Tab=Y,Q.Panel=J,Q.List=D;var $=Object.assign({"./code/direct/cqlsh.txt":`unzip $FILE -d bundle && cd bundle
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
`}),ie={Python:`python`,Java:`java`,Go:`go`,Node:`node`,"C#":`csharp`,cqlsh:`cqlsh`},ae={certificate:`With its certificate`,password:`With a generated password`,none:`None`};function oe(){let e=I(),t=L(),n=y(C,e,{follows:[`${t}/clusters`]}),r=n.data;return K.jsx(_,{title:q(e),parent:{label:`Bundles`,name:`${t}/bundles`},status:r&&K.jsx(V,{state:r.state,renewalDue:r.renewalDue}),actions:r&&K.jsxs(K.Fragment,{children:[K.jsx(o,{bundle:r}),K.jsx(a,{bundle:r}),K.jsx(z,{bundle:r})]}),children:K.jsx(b,{query:n,children:t=>K.jsxs(K.Fragment,{children:[K.jsx(S,{findings:t.warnings?.map(e=>({message:e}))}),K.jsx(se,{bundle:t}),t.state===`active`&&K.jsx(ce,{name:e}),K.jsx(h,{title:`Access`,children:K.jsx(O,{facts:{Application:t.application?K.jsx(N,{name:t.application}):`None: temporary access`,Cluster:q(t.cluster),Owner:U(t.owner),"Database roles":t.roles?.join(`, `),Login:ae[t.login],"Renew from":t.renewTime&&K.jsx(g,{value:t.renewTime,exact:!0})}})})]})})})}function se({bundle:e}){return K.jsx(h,{title:`Versions`,description:`Each version can be downloaded once. One that waits a day for that ends unused.`,children:K.jsx(P,{label:`Versions`,rows:[...e.versions??[]].reverse(),rowKey:({number:e})=>e,columns:{Version:({number:e,role:t})=>K.jsxs(K.Fragment,{children:[e,K.jsx(j,{children:t})]}),State:({state:e,detail:t})=>K.jsxs(K.Fragment,{children:[K.jsx(V,{state:e}),K.jsx(R,{text:t})]}),Downloaded:({downloadTime:e})=>e?K.jsx(g,{value:e}):`No`,Ends:({expireTime:e})=>K.jsx(g,{value:e}),"Last use":({lastUseTime:e})=>K.jsx(ee,{value:e}),"":({number:t})=>K.jsx(o,{bundle:e,version:t})}})})}function ce({name:e}){let t=y(c,e,{follows:[e]}),n=t.data?.gateway===!1;return K.jsx(h,{title:`Connect`,description:n?`This file names no gateway, so the code connects straight to the nodes.`:void 0,children:K.jsx(b,{query:t,children:t=>K.jsx(le,{snippets:function(e,t){let n=(t.contactPoints??[]).map(e=>JSON.stringify(e)).join(`, `);return Object.entries(ie).map(([r,L])=>[r,(t.gateway&&$[`./code/gateway/${L}.txt`]||$[`./code/direct/${L}.txt`]||``).replace(`$FILE`,e).replace(`$HOSTS`,n).replace(`$PORT`,t.port).trimEnd()])}(`secure-connect-${q(e)}.zip`,t)})})})}function le({snippets:e}){return K.jsxs(Q,{defaultValue:`Python`,children:[K.jsx(Q.List,{mb:`sm`,"aria-label":`Driver`,children:e.map(([e])=>K.jsx(Q.Tab,{value:e,children:e},e))}),e.map(([e,t])=>K.jsx(Q.Panel,{value:e,children:K.jsx(F,{label:`code`,code:t})},e))]})}export{oe as default};