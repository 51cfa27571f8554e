import{$c as a,B,Bc as p,Cl as x,Ec as i,El as e,Er as o,F,Fs as c,Hc as t,Ic as u,N,Nl as n,O,P,Ps as h,Qc as k,Tr as _,W,Xc as y,Yc as b,Zc as r,_c as S,_r as C,_s as w,bl as T,ct as E,el as D,f,fl as ee,g,ii as A,ll as te,lt as j,qc as ne,rl as M,ut as d,v,wl as s,zc as I}from"./index-W_y5FoIw.js";import{i as re,t as ie}from"./DataTable-WPL8d0go.js";import{c as ae,t as L}from"./Action-DcRGhzb3.js";import{t as R}from"./CodeBlock-BwobjoHG.js";import{t as oe}from"./Facts-CAYcnf9h.js";import{t as se}from"./NameLink-CmYefj5D.js";import{a as ce,c as le,i as ue,l,o as de,r as et,s as tt,t as z}from"./BundleTable-KcYtJHCm.js";function V(e,t){return n=>{if(typeof n!=`string`||n.trim().length===0)throw Error(t);return`${e}-${n}`}}var H=n(e(),1),nt=e=>(e+1)%1e6,[U,m]=s(`Tabs component was not found in the tree`),G={root:`m_89d60db1`,"list--default":`m_576c9d4`,list:`m_89d33d6d`,tab:`m_4ec4dce6`,panel:`m_b0c91715`,tabSection:`m_fc420b1f`,tabLabel:`m_42bbd1ae`,"tab--default":`m_539e827b`,"list--outline":`m_6772fbd5`,"tab--outline":`m_b59ab47c`,"tab--pills":`m_c3381914`},K=r(),q=t(e=>{let t=b(`TabsList`,null,e),{children:n,className:r,grow:i,justify:a,classNames:o,styles:F,style:c,mod:B,...u}=t,N=m();return K.jsx(p,{...N.getStyles(`list`,{className:r,style:c,classNames:o,styles:F,props:t,variant:N.variant}),role:`tablist`,variant:N.variant,mod:[{grow:i,orientation:N.orientation,placement:N.orientation===`vertical`&&N.placement,inverted:N.inverted},B],"aria-orientation":N.orientation,__vars:{"--tabs-justify":a},...u,children:n})});q.classes=G,q.displayName=`@mantine/core/TabsList`;var J=t(e=>{let t=b(`TabsPanel`,null,e),{children:n,className:r,value:i,classNames:a,styles:o,style:F,mod:c,keepMounted:B,...u}=t,N=k(),O=m();H.useEffect(()=>(O.setMountedPanel(i,!0),()=>{O.setMountedPanel(i,!1)}),[i]);let P=O.value===i,h=O.keepMounted||B,_=O.keepMountedMode!==`display-none`,W=h&&_&&N!==`test`?K.jsx(H.Activity,{mode:P?`visible`:`hidden`,children:n}):h||P?n:null;return K.jsx(p,{...O.getStyles(`panel`,{className:r,classNames:a,styles:o,style:[F,P?void 0:{display:`none`}],props:t}),mod:[{orientation:O.orientation},c],role:`tabpanel`,id:O.getPanelId(i),"aria-labelledby":O.getTabId(i),...u,children:W})});J.classes=G,J.displayName=`@mantine/core/TabsPanel`;var Y=t(e=>{let t=b(`TabsTab`,null,e),{className:n,children:r,rightSection:i,leftSection:a,value:o,onClick:F,onKeyDown:c,disabled:B,color:N,style:p,classNames:O,styles:P,vars:h,mod:k,tabIndex:_,...W}=t,S=y(),{dir:C}=I(),w=m(),T=o===w.value,E=e=>{w.onChange(w.allowTabDeactivation&&o===w.value?null:o),F?.(e)},f={classNames:O,styles:P,props:t};return K.jsxs(u,{...w.getStyles(`tab`,{className:n,style:p,variant:w.variant,...f}),disabled:B,unstyled:w.unstyled,variant:w.variant,mod:[{active:T,disabled:B,orientation:w.orientation,inverted:w.inverted,placement:w.orientation===`vertical`&&w.placement},k],role:`tab`,id:w.getTabId(o),"aria-selected":T,tabIndex:_===void 0?T||w.value===null?0:-1:_,"aria-controls":w.mountedPanels.current.has(o)?w.getPanelId(o):void 0,onClick:E,__vars:{"--tabs-color":N?D(N,S):void 0},onKeyDown:x({siblingSelector:`[role="tab"]`,parentSelector:`[role="tablist"]`,activateOnFocus:w.activateTabWithKeyboard,loop:w.loop,orientation:w.orientation||`horizontal`,dir:C,onKeyDown:c}),...W,children:[a&&K.jsx(`span`,{...w.getStyles(`tabSection`,f),"data-position":`left`,children:a}),r&&K.jsx(`span`,{...w.getStyles(`tabLabel`,f),children:r}),i&&K.jsx(`span`,{...w.getStyles(`tabSection`,f),"data-position":`right`,children:i})]})});Y.classes=G,Y.displayName=`@mantine/core/TabsTab`;var X=`Tabs.Tab or Tabs.Panel component was rendered with invalid value or without value`,rt={keepMounted:!0,keepMountedMode:`activity`,orientation:`horizontal`,loop:!0,activateTabWithKeyboard:!0,variant:`default`,placement:`left`},Z=M((e,{radius:t,color:n,autoContrast:r})=>({root:{"--tabs-radius":T(t),"--tabs-color":D(n,e),"--tabs-text-color":re(r,e)?a({color:n,theme:e,autoContrast:r}):void 0}})),Q=t(e=>{let t=b(`Tabs`,rt,e),{defaultValue:n,value:r,onChange:i,orientation:a,children:o,loop:F,id:c,activateTabWithKeyboard:B,allowTabDeactivation:u,variant:N,color:O,radius:P,inverted:h,placement:k,keepMounted:_,keepMountedMode:W,classNames:y,styles:x,unstyled:S,className:C,style:w,vars:T,autoContrast:E,mod:D,attributes:f,...g}=t,A=ee(c),j=H.useRef(new Set),M=function(){let[,e]=H.useReducer(nt,0);return e}(),d=H.useCallback((e,t)=>{let n=j.current;t&&!n.has(e)?(n.add(e),M()):!t&&n.has(e)&&(n.delete(e),M())},[]),[v,s]=te({value:r,defaultValue:n,finalValue:null,onChange:i}),I=ne({name:`Tabs`,props:t,classes:G,className:C,style:w,classNames:y,styles:x,unstyled:S,attributes:f,vars:T,varsResolver:Z});return K.jsx(U,{value:{placement:k,value:v,orientation:a,id:A,loop:F,activateTabWithKeyboard:B,getTabId:V(`${A}-tab`,X),getPanelId:V(`${A}-panel`,X),onChange:s,allowTabDeactivation:u,variant:N,color:O,radius:P,inverted:h,keepMounted:_,keepMountedMode:W,unstyled:S,getStyles:I,mountedPanels:j,setMountedPanel:d},children:K.jsx(p,{id:A,variant:N,mod:[{orientation:a,inverted:a===`horizontal`&&h,placement:a===`vertical`&&k},D],...I(`root`),...g,children:o})})});Q.classes=G,Q.varsResolver=Z,Q.displayName=`@mantine/core/Tabs`,Q.Tab=Y,Q.Panel=J,Q.List=q;var it=`If it may, a stolen copy can renew itself too, until you revoke it.`;function at({application:e,file:t}){let n=h(C,e,{enabled:O(C,e)}).data,r=h(A).data?.caPin;if(!n)return null;let a=`systemctl try-restart ${W(e)}`,o=[`csm`,`app`,`refresh`,t,`--server`,location.origin,`--ca-pin`,r??`PIN`,`--exec`,a];return K.jsx(d,{title:`Renewal`,actions:K.jsx(L,{operation:w,name:e,small:!0,label:`Allow self-renewal`,description:`This applies to all files of ${W(e)}. ${it}`,hidden:n.selfRenewal,run:()=>function(e){let{name:t,description:n,owners:r,dns:i,ips:a,uris:o,authority:F,templates:B}=e;return c(w,t,{body:{description:n,owners:r,dns:i,ips:a,uris:o,authority:F,templates:B,selfRenewal:!0},headers:{"If-Match":e.etag}})}(n),command:()=>[`app`,`update`,W(e),`--self-renewal`]}),children:n.selfRenewal?K.jsxs(S,{gap:`xs`,children:[K.jsx(i,{children:`Keep this running on the application’s host. For a job that reads the file at each start, use --exec true.`}),K.jsx(R,{label:`renewal command`,code:o.map(ae).join(` `)})]}):K.jsx(i,{children:`The file may not renew itself, so replace it before it expires.`})})}var $=Object.assign({"./code/direct/cqlsh.txt":`unzip $FILE -d bundle && cd bundle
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
`}),ot={Python:`python`,Java:`java`,Go:`go`,Node:`node`,"C#":`csharp`,cqlsh:`cqlsh`},st={certificate:`With its certificate`,password:`With a generated password`,none:`None`};function ct(){let e=N(),t=P(),n=h(_,e,{follows:[`${t}/clusters`]}),r=n.data;return K.jsx(j,{title:W(e),parent:{label:`Bundles`,name:`${t}/bundles`},status:r&&K.jsx(z,{state:r.state,renewalDue:r.renewalDue,noAccess:r.noAccess}),actions:r&&K.jsxs(K.Fragment,{children:[K.jsx(l,{bundle:r}),K.jsx(le,{bundle:r}),K.jsx(tt,{bundle:r}),K.jsx(ce,{bundle:r})]}),children:K.jsx(g,{query:n,children:t=>K.jsxs(K.Fragment,{children:[K.jsx(de,{bundle:t}),K.jsx(v,{findings:t.warnings?.map(e=>({message:e}))}),K.jsx(lt,{bundle:t}),t.state===`active`&&K.jsx(ut,{name:e}),t.state===`active`&&t.application&&K.jsx(at,{application:t.application,file:`secure-connect-${W(e)}.zip`}),K.jsx(d,{title:`Access`,children:K.jsx(oe,{facts:{Application:t.application?K.jsx(se,{name:t.application}):ue(t),Cluster:W(t.cluster),Owner:B(t.owner),"Database roles":t.roles?.join(`, `),Login:st[t.login],JMX:t.jmx?`Full control of the nodes`:`No login`,"Renew from":t.renewalDue?`Now`:t.renewTime&&K.jsx(f,{value:t.renewTime,exact:!0})}})})]})})})}function lt({bundle:e}){return K.jsx(d,{title:`Versions`,description:`Each version can be downloaded once. Download it within 24 hours.`,children:K.jsx(ie,{label:`Versions`,rows:[...e.versions??[]].reverse(),rowKey:({number:e})=>e,columns:{Version:({number:e,role:t})=>K.jsxs(K.Fragment,{children:[e,K.jsx(E,{children:t})]}),State:({state:e,detail:t,leaked:n})=>K.jsxs(K.Fragment,{children:[K.jsx(z,{state:e}),n&&K.jsx(E,{children:`Reported as leaked`}),K.jsx(F,{text:t})]}),Downloaded:({downloadTime:e})=>e?K.jsx(f,{value:e}):`No`,Ends:({expireTime:e})=>K.jsx(f,{value:e}),"Last use":({lastUseTime:e})=>K.jsx(et,{value:e}),"":({number:t})=>K.jsx(l,{bundle:e,version:t})}})})}function ut({name:e}){let t=h(o,e,{follows:[e]}),n=t.data?.gateway===!1;return K.jsx(d,{title:`Connect`,description:n?`This file names no gateway, so the code connects straight to the nodes.`:void 0,children:K.jsx(g,{query:t,children:t=>K.jsx(dt,{snippets:function(e,t){let n=(t.contactPoints??[]).map(e=>JSON.stringify(e)).join(`, `);return Object.entries(ot).map(([r,i])=>[r,(t.gateway&&$[`./code/gateway/${i}.txt`]||$[`./code/direct/${i}.txt`]||``).replace(`$FILE`,e).replace(`$HOSTS`,n).replace(`$PORT`,t.port).trimEnd()])}(`secure-connect-${W(e)}.zip`,t)})})})}function dt({snippets:e}){return K.jsxs(Q,{defaultValue:`Python`,children:[K.jsx(Q.List,{mb:`sm`,"aria-label":`Driver`,children:e.map(([e])=>K.jsx(Q.Tab,{value:e,children:e},e))}),e.map(([e,t])=>K.jsx(Q.Panel,{value:e,children:K.jsx(R,{label:`code`,code:t})},e))]})}export{ct as default};