import{$c as o,A,Bc as g,Cl as x,Dr as i,Ec as a,El as e,Er as s,F,Fs as l,H,Hc as t,I,Ic as p,K as j,L,Nl as n,Ps as _,Qc as P,Xc as y,Yc as b,Zc as r,_c as S,_s as C,b as w,bl as T,dt as E,el as D,fl as O,ft as k,ii as d,ll as ee,m,qc as te,rl as M,ut as N,v,vr as z,wl as f,zc as h}from"./index-I40WO87d.js";import{i as ne,t as re}from"./DataTable-y6nrprNU.js";import{c as ie,t as ae}from"./Action-D5fsM8yc.js";import{t as R}from"./CodeBlock-C02lLphB.js";import{t as oe}from"./Facts-FMEVwEuL.js";import{t as se}from"./NameLink-CjPSkukI.js";import{a as ce,c,i as le,o as ue,r as B,s as de,t as V}from"./BundleTable-6KJE_DS-.js";function u(e,t){return n=>{if(typeof n!=`string`||n.trim().length===0)throw Error(t);return`${e}-${n}`}}var U=n(e(),1),et=e=>(e+1)%1e6,[tt,W]=f(`Tabs component was not found in the tree`),G={root:`m_89d60db1`,"list--default":`m_576c9d4`,list:`m_89d33d6d`,tab:`m_4ec4dce6`,panel:`m_b0c91715`,tabSection:`m_fc420b1f`,tabLabel:`m_42bbd1ae`,"tab--default":`m_539e827b`,"list--outline":`m_6772fbd5`,"tab--outline":`m_b59ab47c`,"tab--pills":`m_c3381914`},K=r(),q=t(e=>{let t=b(`TabsList`,null,e),{children:n,className:r,grow:i,justify:a,classNames:o,styles:s,style:F,mod:l,...H}=t,A=W();return K.jsx(g,{...A.getStyles(`list`,{className:r,style:F,classNames:o,styles:s,props:t,variant:A.variant}),role:`tablist`,variant:A.variant,mod:[{grow:i,orientation:A.orientation,placement:A.orientation===`vertical`&&A.placement,inverted:A.inverted},l],"aria-orientation":A.orientation,__vars:{"--tabs-justify":a},...H,children:n})});q.classes=G,q.displayName=`@mantine/core/TabsList`;var J=t(e=>{let t=b(`TabsPanel`,null,e),{children:n,className:r,value:i,classNames:a,styles:o,style:s,mod:F,keepMounted:l,...H}=t,A=P(),I=W();U.useEffect(()=>(I.setMountedPanel(i,!0),()=>{I.setMountedPanel(i,!1)}),[i]);let p=I.value===i,j=I.keepMounted||l,L=I.keepMountedMode!==`display-none`,_=j&&L&&A!==`test`?K.jsx(U.Activity,{mode:p?`visible`:`hidden`,children:n}):j||p?n:null;return K.jsx(g,{...I.getStyles(`panel`,{className:r,classNames:a,styles:o,style:[s,p?void 0:{display:`none`}],props:t}),mod:[{orientation:I.orientation},F],role:`tabpanel`,id:I.getPanelId(i),"aria-labelledby":I.getTabId(i),...H,children:_})});J.classes=G,J.displayName=`@mantine/core/TabsPanel`;var Y=t(e=>{let t=b(`TabsTab`,null,e),{className:n,children:r,rightSection:i,leftSection:a,value:o,onClick:s,onKeyDown:F,disabled:l,color:H,style:A,classNames:I,styles:j,vars:L,mod:g,tabIndex:_,...P}=t,S=y(),{dir:C}=h(),w=W(),T=o===w.value,E=e=>{w.onChange(w.allowTabDeactivation&&o===w.value?null:o),s?.(e)},O={classNames:I,styles:j,props:t};return K.jsxs(p,{...w.getStyles(`tab`,{className:n,style:A,variant:w.variant,...O}),disabled:l,unstyled:w.unstyled,variant:w.variant,mod:[{active:T,disabled:l,orientation:w.orientation,inverted:w.inverted,placement:w.orientation===`vertical`&&w.placement},g],role:`tab`,id:w.getTabId(o),"aria-selected":T,tabIndex:_===void 0?T||w.value===null?0:-1:_,"aria-controls":w.mountedPanels.current.has(o)?w.getPanelId(o):void 0,onClick:E,__vars:{"--tabs-color":H?D(H,S):void 0},onKeyDown:x({siblingSelector:`[role="tab"]`,parentSelector:`[role="tablist"]`,activateOnFocus:w.activateTabWithKeyboard,loop:w.loop,orientation:w.orientation||`horizontal`,dir:C,onKeyDown:F}),...P,children:[a&&K.jsx(`span`,{...w.getStyles(`tabSection`,O),"data-position":`left`,children:a}),r&&K.jsx(`span`,{...w.getStyles(`tabLabel`,O),children:r}),i&&K.jsx(`span`,{...w.getStyles(`tabSection`,O),"data-position":`right`,children:i})]})});Y.classes=G,Y.displayName=`@mantine/core/TabsTab`;var X=`Tabs.Tab or Tabs.Panel component was rendered with invalid value or without value`,nt={keepMounted:!0,keepMountedMode:`activity`,orientation:`horizontal`,loop:!0,activateTabWithKeyboard:!0,variant:`default`,placement:`left`},Z=M((e,{radius:t,color:n,autoContrast:r})=>({root:{"--tabs-radius":T(t),"--tabs-color":D(n,e),"--tabs-text-color":ne(r,e)?o({color:n,theme:e,autoContrast:r}):void 0}})),Q=t(e=>{let t=b(`Tabs`,nt,e),{defaultValue:n,value:r,onChange:i,orientation:a,children:o,loop:s,id:F,activateTabWithKeyboard:l,allowTabDeactivation:H,variant:A,color:I,radius:p,inverted:j,placement:L,keepMounted:_,keepMountedMode:P,classNames:y,styles:x,unstyled:S,className:C,style:w,vars:T,autoContrast:E,mod:D,attributes:k,...d}=t,m=O(F),M=U.useRef(new Set),N=function(){let[,e]=U.useReducer(et,0);return e}(),v=U.useCallback((e,t)=>{let n=M.current;t&&!n.has(e)?(n.add(e),N()):!t&&n.has(e)&&(n.delete(e),N())},[]),[z,f]=ee({value:r,defaultValue:n,finalValue:null,onChange:i}),h=te({name:`Tabs`,props:t,classes:G,className:C,style:w,classNames:y,styles:x,unstyled:S,attributes:k,vars:T,varsResolver:Z});return K.jsx(tt,{value:{placement:L,value:z,orientation:a,id:m,loop:s,activateTabWithKeyboard:l,getTabId:u(`${m}-tab`,X),getPanelId:u(`${m}-panel`,X),onChange:f,allowTabDeactivation:H,variant:A,color:I,radius:p,inverted:j,keepMounted:_,keepMountedMode:P,unstyled:S,getStyles:h,mountedPanels:M,setMountedPanel:v},children:K.jsx(g,{id:m,variant:A,mod:[{orientation:a,inverted:a===`horizontal`&&j,placement:a===`vertical`&&L},D],...h(`root`),...d,children:o})})});Q.classes=G,Q.varsResolver=Z,Q.displayName=`@mantine/core/Tabs`,Q.Tab=Y,Q.Panel=J,Q.List=q;var rt=`If it may, a stolen copy can renew itself too, until you revoke it.`;function it({application:e,file:t}){let n=_(z,e,{enabled:A(z,e)}).data,r=_(d).data?.caPin;if(!n)return null;let i=`systemctl try-restart ${j(e)}`,o=[`csm`,`app`,`refresh`,t,`--server`,location.origin,`--ca-pin`,r??`PIN`,`--exec`,i];return K.jsx(k,{title:`Renewal`,actions:K.jsx(ae,{operation:C,name:e,small:!0,label:`Allow self-renewal`,description:`This applies to all files of ${j(e)}. ${rt}`,hidden:n.selfRenewal,run:()=>function(e){let{name:t,description:n,owners:r,dns:i,ips:a,uris:o,authority:s,templates:F}=e;return l(C,t,{body:{description:n,owners:r,dns:i,ips:a,uris:o,authority:s,templates:F,selfRenewal:!0},headers:{"If-Match":e.etag}})}(n),command:()=>[`app`,`update`,j(e),`--self-renewal`]}),children:n.selfRenewal?K.jsxs(S,{gap:`xs`,children:[K.jsx(a,{children:`Keep this running on the application’s host. For a job that reads the file at each start, use --exec true.`}),K.jsx(R,{label:`renewal command`,code:o.map(ie).join(` `)})]}):K.jsx(a,{children:`The file may not renew itself, so replace it before it expires.`})})}var $=Object.assign({"./code/direct/cqlsh.txt":`unzip $FILE -d bundle && cd bundle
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
`}),at={Python:`python`,Java:`java`,Go:`go`,Node:`node`,"C#":`csharp`,cqlsh:`cqlsh`},ot={certificate:`With its certificate`,password:`With a generated password`,none:`None`};function st(){let e=F(),t=I(),n=_(s,e,{follows:[`${t}/clusters`]}),r=n.data;return K.jsx(E,{title:j(e),parent:{label:`Bundles`,name:`${t}/bundles`},status:r&&K.jsx(V,{state:r.state,renewalDue:r.renewalDue}),actions:r&&K.jsxs(K.Fragment,{children:[K.jsx(c,{bundle:r}),K.jsx(de,{bundle:r}),K.jsx(ce,{bundle:r})]}),children:K.jsx(v,{query:n,children:t=>K.jsxs(K.Fragment,{children:[K.jsx(ue,{bundle:t}),K.jsx(w,{findings:t.warnings?.map(e=>({message:e}))}),K.jsx(ct,{bundle:t}),t.state===`active`&&K.jsx(lt,{name:e}),t.state===`active`&&t.application&&K.jsx(it,{application:t.application,file:`secure-connect-${j(e)}.zip`}),K.jsx(k,{title:`Access`,children:K.jsx(oe,{facts:{Application:t.application?K.jsx(se,{name:t.application}):le(t),Cluster:j(t.cluster),Owner:H(t.owner),"Database roles":t.roles?.join(`, `),Login:ot[t.login],JMX:t.jmx?`Full control of the nodes`:`No login`,"Renew from":t.renewalDue?`Now`:t.renewTime&&K.jsx(m,{value:t.renewTime,exact:!0})}})})]})})})}function ct({bundle:e}){return K.jsx(k,{title:`Versions`,description:`Each version can be downloaded once. Download it within 24 hours.`,children:K.jsx(re,{label:`Versions`,rows:[...e.versions??[]].reverse(),rowKey:({number:e})=>e,columns:{Version:({number:e,role:t})=>K.jsxs(K.Fragment,{children:[e,K.jsx(N,{children:t})]}),State:({state:e,detail:t})=>K.jsxs(K.Fragment,{children:[K.jsx(V,{state:e}),K.jsx(L,{text:t})]}),Downloaded:({downloadTime:e})=>e?K.jsx(m,{value:e}):`No`,Ends:({expireTime:e})=>K.jsx(m,{value:e}),"Last use":({lastUseTime:e})=>K.jsx(B,{value:e}),"":({number:t})=>K.jsx(c,{bundle:e,version:t})}})})}function lt({name:e}){let t=_(i,e,{follows:[e]}),n=t.data?.gateway===!1;return K.jsx(k,{title:`Connect`,description:n?`This file names no gateway, so the code connects straight to the nodes.`:void 0,children:K.jsx(v,{query:t,children:t=>K.jsx(ut,{snippets:function(e,t){let n=(t.contactPoints??[]).map(e=>JSON.stringify(e)).join(`, `);return Object.entries(at).map(([r,i])=>[r,(t.gateway&&$[`./code/gateway/${i}.txt`]||$[`./code/direct/${i}.txt`]||``).replace(`$FILE`,e).replace(`$HOSTS`,n).replace(`$PORT`,t.port).trimEnd()])}(`secure-connect-${j(e)}.zip`,t)})})})}function ut({snippets:e}){return K.jsxs(Q,{defaultValue:`Python`,children:[K.jsx(Q.List,{mb:`sm`,"aria-label":`Driver`,children:e.map(([e])=>K.jsx(Q.Tab,{value:e,children:e},e))}),e.map(([e,t])=>K.jsx(Q.Panel,{value:e,children:K.jsx(R,{label:`code`,code:t})},e))]})}export{st as default};