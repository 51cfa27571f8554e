import{$c as _,A,Cl as e,Fc as y,G,Jc as a,K as o,Kc as s,Ml as t,Ns as B,P,Ps as d,Qc as f,R,Rc as M,Sl as h,Tc as g,Tl as n,Tr as I,Vc as r,W,Xc as x,Yc as S,Zc as C,b,cl as T,ct as E,dl as D,gc as O,gr as k,gs as c,lt as j,m,nl as N,ri as u,st as F,v,wr as L,yl as p,zc as z}from"./index-BRktK9Ns.js";import{i as ee,t as te}from"./DataTable-BU79CHsT.js";import{c as ne,t as re}from"./Action-DoRYDHp4.js";import{t as ie}from"./CodeBlock-D8mPX7Ij.js";import{t as ae}from"./Facts-B7FpahNH.js";import{t as oe}from"./NameLink-BaK7x1VK.js";import{a as se,c as ce,i as le,l,o as ue,r as de,s as et,t as V}from"./BundleTable-C-Pnrtmq.js";function H(e,t){return n=>{if(typeof n!=`string`||n.trim().length===0)throw Error(t);return`${e}-${n}`}}var U=t(n(),1),tt=e=>(e+1)%1e6,[nt,w]=e(`Tabs component was not found in the tree`),i={root:`m_89d60db1`,"list--default":`m_576c9d4`,list:`m_89d33d6d`,tab:`m_4ec4dce6`,panel:`m_b0c91715`,tabSection:`m_fc420b1f`,tabLabel:`m_42bbd1ae`,"tab--default":`m_539e827b`,"list--outline":`m_6772fbd5`,"tab--outline":`m_b59ab47c`,"tab--pills":`m_c3381914`},K=x(),q=r(e=>{let t=a(`TabsList`,null,e),{children:n,className:r,grow:G,justify:o,classNames:s,styles:A,style:B,mod:P,...d}=t,f=w();return K.jsx(z,{...f.getStyles(`list`,{className:r,style:B,classNames:s,styles:A,props:t,variant:f.variant}),role:`tablist`,variant:f.variant,mod:[{grow:G,orientation:f.orientation,placement:f.orientation===`vertical`&&f.placement,inverted:f.inverted},P],"aria-orientation":f.orientation,__vars:{"--tabs-justify":o},...d,children:n})});q.classes=i,q.displayName=`@mantine/core/TabsList`;var J=r(e=>{let t=a(`TabsPanel`,null,e),{children:n,className:r,value:G,classNames:o,styles:s,style:A,mod:B,keepMounted:P,...d}=t,f=C(),R=w();U.useEffect(()=>(R.setMountedPanel(G,!0),()=>{R.setMountedPanel(G,!1)}),[G]);let M=R.value===G,h=R.keepMounted||P,g=R.keepMountedMode!==`display-none`,_=h&&g&&f!==`test`?K.jsx(U.Activity,{mode:M?`visible`:`hidden`,children:n}):h||M?n:null;return K.jsx(z,{...R.getStyles(`panel`,{className:r,classNames:o,styles:s,style:[A,M?void 0:{display:`none`}],props:t}),mod:[{orientation:R.orientation},B],role:`tabpanel`,id:R.getPanelId(G),"aria-labelledby":R.getTabId(G),...d,children:_})});J.classes=i,J.displayName=`@mantine/core/TabsPanel`;var Y=r(e=>{let t=a(`TabsTab`,null,e),{className:n,children:r,rightSection:G,leftSection:o,value:s,onClick:A,onKeyDown:B,disabled:P,color:d,style:f,classNames:R,styles:g,vars:I,mod:W,tabIndex:x,...C}=t,b=S(),{dir:T}=M(),E=w(),D=s===E.value,O=e=>{E.onChange(E.allowTabDeactivation&&s===E.value?null:s),A?.(e)},k={classNames:R,styles:g,props:t};return K.jsxs(y,{...E.getStyles(`tab`,{className:n,style:f,variant:E.variant,...k}),disabled:P,unstyled:E.unstyled,variant:E.variant,mod:[{active:D,disabled:P,orientation:E.orientation,inverted:E.inverted,placement:E.orientation===`vertical`&&E.placement},W],role:`tab`,id:E.getTabId(s),"aria-selected":D,tabIndex:x===void 0?D||E.value===null?0:-1:x,"aria-controls":E.mountedPanels.current.has(s)?E.getPanelId(s):void 0,onClick:O,__vars:{"--tabs-color":d?_(d,b):void 0},onKeyDown:h({siblingSelector:`[role="tab"]`,parentSelector:`[role="tablist"]`,activateOnFocus:E.activateTabWithKeyboard,loop:E.loop,orientation:E.orientation||`horizontal`,dir:T,onKeyDown:B}),...C,children:[o&&K.jsx(`span`,{...E.getStyles(`tabSection`,k),"data-position":`left`,children:o}),r&&K.jsx(`span`,{...E.getStyles(`tabLabel`,k),children:r}),G&&K.jsx(`span`,{...E.getStyles(`tabSection`,k),"data-position":`right`,children:G})]})});Y.classes=i,Y.displayName=`@mantine/core/TabsTab`;var X=`Tabs.Tab or Tabs.Panel component was rendered with invalid value or without value`,rt={keepMounted:!0,keepMountedMode:`activity`,orientation:`horizontal`,loop:!0,activateTabWithKeyboard:!0,variant:`default`,placement:`left`},Z=N((e,{radius:t,color:n,autoContrast:r})=>({root:{"--tabs-radius":p(t),"--tabs-color":_(n,e),"--tabs-text-color":ee(r,e)?f({color:n,theme:e,autoContrast:r}):void 0}})),Q=r(e=>{let t=a(`Tabs`,rt,e),{defaultValue:n,value:r,onChange:G,orientation:o,children:A,loop:B,id:P,activateTabWithKeyboard:d,allowTabDeactivation:f,variant:R,color:M,radius:h,inverted:g,placement:_,keepMounted:I,keepMountedMode:y,classNames:W,styles:x,unstyled:S,className:C,style:b,vars:E,autoContrast:O,mod:k,attributes:c,...j}=t,m=D(P),N=U.useRef(new Set),u=function(){let[,e]=U.useReducer(tt,0);return e}(),F=U.useCallback((e,t)=>{let n=N.current;t&&!n.has(e)?(n.add(e),u()):!t&&n.has(e)&&(n.delete(e),u())},[]),[v,L]=T({value:r,defaultValue:n,finalValue:null,onChange:G}),p=s({name:`Tabs`,props:t,classes:i,className:C,style:b,classNames:W,styles:x,unstyled:S,attributes:c,vars:E,varsResolver:Z});return K.jsx(nt,{value:{placement:_,value:v,orientation:o,id:m,loop:B,activateTabWithKeyboard:d,getTabId:H(`${m}-tab`,X),getPanelId:H(`${m}-panel`,X),onChange:L,allowTabDeactivation:f,variant:R,color:M,radius:h,inverted:g,keepMounted:I,keepMountedMode:y,unstyled:S,getStyles:p,mountedPanels:N,setMountedPanel:F},children:K.jsx(z,{id:m,variant:R,mod:[{orientation:o,inverted:o===`horizontal`&&g,placement:o===`vertical`&&_},k],...p(`root`),...j,children:A})})});Q.classes=i,Q.varsResolver=Z,Q.displayName=`@mantine/core/Tabs`,Q.Tab=Y,Q.Panel=J,Q.List=q;var it=`If it may, a stolen copy can renew itself too, until you revoke it.`;function at({application:e,file:t}){let n=B(k,e,{enabled:A(k,e)}).data,r=B(u).data?.caPin;if(!n)return null;let G=`systemctl try-restart ${R(e)}`,a=[`csm`,`app`,`refresh`,t,`--server`,location.origin,`--ca-pin`,r??`PIN`,`--exec`,G];return K.jsx(j,{title:`Renewal`,actions:K.jsx(re,{operation:c,name:e,small:!0,label:`Allow self-renewal`,description:`This applies to all files of ${R(e)}. ${it}`,hidden:n.selfRenewal,run:()=>function(e){let{name:t,description:n,owners:r,dns:G,ips:a,uris:o,authority:s,templates:A}=e;return d(c,t,{body:{description:n,owners:r,dns:G,ips:a,uris:o,authority:s,templates:A,selfRenewal:!0},headers:{"If-Match":e.etag}})}(n),command:()=>[`app`,`update`,R(e),`--self-renewal`]}),children:n.selfRenewal?K.jsxs(O,{gap:`xs`,children:[K.jsx(g,{children:`Keep this running on the application’s host. For a job that reads the file at each start, use --exec true.`}),K.jsx(ie,{label:`renewal command`,code:a.map(ne).join(` `)})]}):K.jsx(g,{children:`The file may not renew itself, so replace it before it expires.`})})}var $=Object.assign({"./code/direct/cqlsh.txt":`unzip $FILE -d bundle && cd bundle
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
`}),ot={Python:`python`,Java:`java`,Go:`go`,Node:`node`,"C#":`csharp`,cqlsh:`cqlsh`},st={certificate:`With its certificate`,password:`With a generated password`,none:`None`};function ct(){let e=W(),t=G(),n=B(L,e,{follows:[`${t}/clusters`]}),r=n.data;return K.jsx(E,{title:R(e),parent:{label:`Bundles`,name:`${t}/bundles`},status:r&&K.jsx(V,{state:r.state,renewalDue:r.renewalDue,noAccess:r.noAccess}),actions:r&&K.jsxs(K.Fragment,{children:[K.jsx(l,{bundle:r}),K.jsx(ce,{bundle:r}),K.jsx(et,{bundle:r}),K.jsx(se,{bundle:r})]}),children:K.jsx(v,{query:n,children:t=>K.jsxs(K.Fragment,{children:[K.jsx(ue,{bundle:t}),K.jsx(b,{findings:t.warnings?.map(e=>({message:e}))}),K.jsx(lt,{bundle:t}),t.state===`active`&&K.jsx(ut,{name:e}),t.state===`active`&&t.application&&K.jsx(at,{application:t.application,file:`secure-connect-${R(e)}.zip`}),K.jsx(j,{title:`Access`,children:K.jsx(ae,{facts:{Application:t.application?K.jsx(oe,{name:t.application}):le(t),Cluster:R(t.cluster),Owner:P(t.owner),"Database roles":t.roles?.join(`, `),Login:st[t.login],JMX:t.jmx?`Full control of the nodes`:`No login`,"Renew from":t.renewalDue?`Now`:t.renewTime&&K.jsx(m,{value:t.renewTime,exact:!0})}})})]})})})}function lt({bundle:e}){return K.jsx(j,{title:`Versions`,description:`Each version can be downloaded once. Download it within 24 hours.`,children:K.jsx(te,{label:`Versions`,rows:[...e.versions??[]].reverse(),rowKey:({number:e})=>e,columns:{Version:({number:e,role:t})=>K.jsxs(K.Fragment,{children:[e,K.jsx(F,{children:t})]}),State:({state:e,detail:t,leaked:n})=>K.jsxs(K.Fragment,{children:[K.jsx(V,{state:e}),n&&K.jsx(F,{children:`Reported as leaked`}),K.jsx(o,{text:t})]}),Downloaded:({downloadTime:e})=>e?K.jsx(m,{value:e}):`No`,Ends:({expireTime:e})=>K.jsx(m,{value:e}),"Last use":({lastUseTime:e})=>K.jsx(de,{value:e}),"":({number:t})=>K.jsx(l,{bundle:e,version:t})}})})}function ut({name:e}){let t=B(I,e,{follows:[e]}),n=t.data?.gateway===!1;return K.jsx(j,{title:`Connect`,description:n?`This file names no gateway, so the code connects straight to the nodes.`:void 0,children:K.jsx(v,{query:t,children:t=>K.jsx(dt,{snippets:function(e,t){let n=(t.contactPoints??[]).map(e=>JSON.stringify(e)).join(`, `);return Object.entries(ot).map(([r,G])=>[r,(t.gateway&&$[`./code/gateway/${G}.txt`]||$[`./code/direct/${G}.txt`]||``).replace(`$FILE`,e).replace(`$HOSTS`,n).replace(`$PORT`,t.port).trimEnd()])}(`secure-connect-${R(e)}.zip`,t)})})})}function dt({snippets:e}){return K.jsxs(Q,{defaultValue:`Python`,children:[K.jsx(Q.List,{mb:`sm`,"aria-label":`Driver`,children:e.map(([e])=>K.jsx(Q.Tab,{value:e,children:e},e))}),e.map(([e,t])=>K.jsx(Q.Panel,{value:e,children:K.jsx(ie,{label:`code`,code:t})},e))]})}export{ct as default};