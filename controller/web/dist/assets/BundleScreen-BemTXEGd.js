import{$c as C,Bc as p,Dc as m,Dl as e,Dr as i,Er as a,F,Fs as s,G,Is as B,Jc as u,K as d,Lc as f,Pl as t,Qc as n,Tl as r,Uc as g,Vc as _,Xc as v,Zc as I,ai as b,ct as P,el as S,h,il as w,j,lt as E,pl as D,q as ee,tl as O,ul as te,ut as k,vc as A,vr as T,vs as M,wl as N,x,xl as o,y,z}from"./index-Cog8fst9.js";import{i as ne,t as re}from"./DataTable-CJuG4eXT.js";import{c as ie,t as ae}from"./Action-CjlzM8uH.js";import{t as R}from"./CodeBlock-R6ZAGDWo.js";import{t as L}from"./Facts-DRWzqmkw.js";import{t as oe}from"./NameLink-DH2o7xeM.js";import{a as se,c as ce,i as le,l,o as ue,r as de,s as et,t as V}from"./BundleTable-BW11_qP0.js";function H(e,t){return n=>{if(typeof n!=`string`||n.trim().length===0)throw Error(t);return`${e}-${n}`}}var U=t(e(),1),tt=e=>(e+1)%1e6,[nt,W]=r(`Tabs component was not found in the tree`),c={root:`m_89d60db1`,"list--default":`m_576c9d4`,list:`m_89d33d6d`,tab:`m_4ec4dce6`,panel:`m_b0c91715`,tabSection:`m_fc420b1f`,tabLabel:`m_42bbd1ae`,"tab--default":`m_539e827b`,"list--outline":`m_6772fbd5`,"tab--outline":`m_b59ab47c`,"tab--pills":`m_c3381914`},K=n(),q=g(e=>{let t=v(`TabsList`,null,e),{children:n,className:r,grow:i,justify:a,classNames:F,styles:s,style:G,mod:B,...u}=t,d=W();return K.jsx(_,{...d.getStyles(`list`,{className:r,style:G,classNames:F,styles:s,props:t,variant:d.variant}),role:`tablist`,variant:d.variant,mod:[{grow:i,orientation:d.orientation,placement:d.orientation===`vertical`&&d.placement,inverted:d.inverted},B],"aria-orientation":d.orientation,__vars:{"--tabs-justify":a},...u,children:n})});q.classes=c,q.displayName=`@mantine/core/TabsList`;var J=g(e=>{let t=v(`TabsPanel`,null,e),{children:n,className:r,value:i,classNames:a,styles:F,style:s,mod:G,keepMounted:B,...u}=t,d=C(),f=W();U.useEffect(()=>(f.setMountedPanel(i,!0),()=>{f.setMountedPanel(i,!1)}),[i]);let p=f.value===i,m=f.keepMounted||B,g=f.keepMountedMode!==`display-none`,I=m&&g&&d!==`test`?K.jsx(U.Activity,{mode:p?`visible`:`hidden`,children:n}):m||p?n:null;return K.jsx(_,{...f.getStyles(`panel`,{className:r,classNames:a,styles:F,style:[s,p?void 0:{display:`none`}],props:t}),mod:[{orientation:f.orientation},G],role:`tabpanel`,id:f.getPanelId(i),"aria-labelledby":f.getTabId(i),...u,children:I})});J.classes=c,J.displayName=`@mantine/core/TabsPanel`;var Y=g(e=>{let t=v(`TabsTab`,null,e),{className:n,children:r,rightSection:i,leftSection:a,value:F,onClick:s,onKeyDown:G,disabled:B,color:u,style:d,classNames:m,styles:C,vars:g,mod:_,tabIndex:b,...P}=t,S=I(),{dir:h}=p(),w=W(),j=F===w.value,E=e=>{w.onChange(w.allowTabDeactivation&&F===w.value?null:F),s?.(e)},D={classNames:m,styles:C,props:t};return K.jsxs(f,{...w.getStyles(`tab`,{className:n,style:d,variant:w.variant,...D}),disabled:B,unstyled:w.unstyled,variant:w.variant,mod:[{active:j,disabled:B,orientation:w.orientation,inverted:w.inverted,placement:w.orientation===`vertical`&&w.placement},_],role:`tab`,id:w.getTabId(F),"aria-selected":j,tabIndex:b===void 0?j||w.value===null?0:-1:b,"aria-controls":w.mountedPanels.current.has(F)?w.getPanelId(F):void 0,onClick:E,__vars:{"--tabs-color":u?O(u,S):void 0},onKeyDown:N({siblingSelector:`[role="tab"]`,parentSelector:`[role="tablist"]`,activateOnFocus:w.activateTabWithKeyboard,loop:w.loop,orientation:w.orientation||`horizontal`,dir:h,onKeyDown:G}),...P,children:[a&&K.jsx(`span`,{...w.getStyles(`tabSection`,D),"data-position":`left`,children:a}),r&&K.jsx(`span`,{...w.getStyles(`tabLabel`,D),children:r}),i&&K.jsx(`span`,{...w.getStyles(`tabSection`,D),"data-position":`right`,children:i})]})});Y.classes=c,Y.displayName=`@mantine/core/TabsTab`;var X=`Tabs.Tab or Tabs.Panel component was rendered with invalid value or without value`,rt={keepMounted:!0,keepMountedMode:`activity`,orientation:`horizontal`,loop:!0,activateTabWithKeyboard:!0,variant:`default`,placement:`left`},Z=w((e,{radius:t,color:n,autoContrast:r})=>({root:{"--tabs-radius":o(t),"--tabs-color":O(n,e),"--tabs-text-color":ne(r,e)?S({color:n,theme:e,autoContrast:r}):void 0}})),Q=g(e=>{let t=v(`Tabs`,rt,e),{defaultValue:n,value:r,onChange:i,orientation:a,children:F,loop:s,id:G,activateTabWithKeyboard:B,allowTabDeactivation:d,variant:f,color:p,radius:m,inverted:C,placement:g,keepMounted:I,keepMountedMode:b,classNames:P,styles:S,unstyled:h,className:w,style:j,vars:E,autoContrast:ee,mod:O,attributes:k,...A}=t,T=D(G),M=U.useRef(new Set),N=function(){let[,e]=U.useReducer(tt,0);return e}(),x=U.useCallback((e,t)=>{let n=M.current;t&&!n.has(e)?(n.add(e),N()):!t&&n.has(e)&&(n.delete(e),N())},[]),[o,y]=te({value:r,defaultValue:n,finalValue:null,onChange:i}),z=u({name:`Tabs`,props:t,classes:c,className:w,style:j,classNames:P,styles:S,unstyled:h,attributes:k,vars:E,varsResolver:Z});return K.jsx(nt,{value:{placement:g,value:o,orientation:a,id:T,loop:s,activateTabWithKeyboard:B,getTabId:H(`${T}-tab`,X),getPanelId:H(`${T}-panel`,X),onChange:y,allowTabDeactivation:d,variant:f,color:p,radius:m,inverted:C,keepMounted:I,keepMountedMode:b,unstyled:h,getStyles:z,mountedPanels:M,setMountedPanel:x},children:K.jsx(_,{id:T,variant:f,mod:[{orientation:a,inverted:a===`horizontal`&&C,placement:a===`vertical`&&g},O],...z(`root`),...A,children:F})})});Q.classes=c,Q.varsResolver=Z,Q.displayName=`@mantine/core/Tabs`,Q.Tab=Y,Q.Panel=J,Q.List=q;var it=`If it may, a stolen copy can renew itself too, until you revoke it.`;function at({application:e,file:t}){let n=s(T,e,{enabled:j(T,e)}).data,r=s(b).data?.caPin;if(!n)return null;let i=`systemctl try-restart ${z(e)}`,a=[`csm`,`app`,`refresh`,t,`--server`,location.origin,`--ca-pin`,r??`PIN`,`--exec`,i];return K.jsx(k,{title:`Renewal`,actions:K.jsx(ae,{operation:M,name:e,small:!0,label:`Allow self-renewal`,description:`This applies to all files of ${z(e)}. ${it}`,hidden:n.selfRenewal,run:()=>function(e){let{name:t,description:n,owners:r,dns:i,ips:a,uris:F,authority:s,templates:G}=e;return B(M,t,{body:{description:n,owners:r,dns:i,ips:a,uris:F,authority:s,templates:G,selfRenewal:!0},headers:{"If-Match":e.etag}})}(n),command:()=>[`app`,`update`,z(e),`--self-renewal`]}),children:n.selfRenewal?K.jsxs(A,{gap:`xs`,children:[K.jsx(m,{children:`Keep this running on the application’s host. For a job that reads the file at each start, use --exec true.`}),K.jsx(R,{label:`renewal command`,code:a.map(ie).join(` `)})]}):K.jsx(m,{children:`The file may not renew itself, so replace it before it expires.`})})}var $=Object.assign({"./code/direct/cqlsh.txt":`unzip $FILE -d bundle && cd bundle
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
`}),ot={Python:`python`,Java:`java`,Go:`go`,Node:`node`,"C#":`csharp`,cqlsh:`cqlsh`},st={certificate:`With its certificate`,password:`With a generated password`,none:`None`};function ct(){let e=G(),t=d(),n=s(a,e,{follows:[`${t}/clusters`]}),r=n.data;return K.jsx(E,{title:z(e),parent:{label:`Bundles`,name:`${t}/bundles`},status:r&&K.jsx(V,{state:r.state,renewalDue:r.renewalDue,noAccess:r.noAccess}),actions:r&&K.jsxs(K.Fragment,{children:[K.jsx(l,{bundle:r}),K.jsx(ce,{bundle:r}),K.jsx(et,{bundle:r}),K.jsx(se,{bundle:r})]}),children:K.jsx(y,{query:n,children:t=>K.jsxs(K.Fragment,{children:[K.jsx(ue,{bundle:t}),K.jsx(x,{findings:t.warnings?.map(e=>({message:e}))}),K.jsx(lt,{bundle:t}),t.state===`active`&&K.jsx(ut,{name:e}),t.state===`active`&&t.application&&K.jsx(at,{application:t.application,file:`secure-connect-${z(e)}.zip`}),K.jsx(k,{title:`Access`,children:K.jsx(L,{facts:{Application:t.application?K.jsx(oe,{name:t.application}):le(t),Cluster:z(t.cluster),Owner:F(t.owner),"Database roles":t.roles?.join(`, `),Login:st[t.login],JMX:t.jmx?`Full control of the nodes`:`No login`,"Renew from":t.renewalDue?`Now`:t.renewTime&&K.jsx(h,{value:t.renewTime,exact:!0})}})})]})})})}function lt({bundle:e}){return K.jsx(k,{title:`Versions`,description:`Each version can be downloaded once. Download it within 24 hours.`,children:K.jsx(re,{label:`Versions`,rows:[...e.versions??[]].reverse(),rowKey:({number:e})=>e,columns:{Version:({number:e,role:t})=>K.jsxs(K.Fragment,{children:[e,K.jsx(P,{children:t})]}),State:({state:e,detail:t,leaked:n})=>K.jsxs(K.Fragment,{children:[K.jsx(V,{state:e}),n&&K.jsx(P,{children:`Reported as leaked`}),K.jsx(ee,{text:t})]}),Downloaded:({downloadTime:e})=>e?K.jsx(h,{value:e}):`No`,Ends:({expireTime:e})=>K.jsx(h,{value:e}),"Last use":({lastUseTime:e})=>K.jsx(de,{value:e}),"":({number:t})=>K.jsx(l,{bundle:e,version:t})}})})}function ut({name:e}){let t=s(i,e,{follows:[e]}),n=t.data?.gateway===!1;return K.jsx(k,{title:`Connect`,description:n?`This file names no gateway, so the code connects straight to the nodes.`:void 0,children:K.jsx(y,{query:t,children:t=>K.jsx(dt,{snippets:function(e,t){let n=(t.contactPoints??[]).map(e=>JSON.stringify(e)).join(`, `);return Object.entries(ot).map(([r,i])=>[r,(t.gateway&&$[`./code/gateway/${i}.txt`]||$[`./code/direct/${i}.txt`]||``).replace(`$FILE`,e).replace(`$HOSTS`,n).replace(`$PORT`,t.port).trimEnd()])}(`secure-connect-${z(e)}.zip`,t)})})})}function dt({snippets:e}){return K.jsxs(Q,{defaultValue:`Python`,children:[K.jsx(Q.List,{mb:`sm`,"aria-label":`Driver`,children:e.map(([e])=>K.jsx(Q.Tab,{value:e,children:e},e))}),e.map(([e,t])=>K.jsx(Q.Panel,{value:e,children:K.jsx(R,{label:`code`,code:t})},e))]})}export{ct as default};