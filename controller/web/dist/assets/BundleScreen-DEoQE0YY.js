import{$,A,Ar as p,Es as _,J as i,Jc as a,K as B,Ml as e,Ol as c,Pc as l,Pl as t,Tc as d,Us as E,Vl as n,Wc as m,Ws as h,X,Xc as r,Y,_l as y,al as b,bl as x,ci as S,cl as C,dl as w,dt as T,f,g,il as O,jl as k,kr as u,ol as j,q,qc as N,rl as P,rt as F,sl as I,tl as ee,v,xr as R}from"./index-CprVdn6S.js";import{i as te,t as ne}from"./DataTable-BycOTtWa.js";import{l as re,t as ie}from"./Action-CA7-yiIi.js";import{t as z}from"./CodeBlock-DsF9RpoV.js";import{t as ae}from"./Actor-DSTjnSUw.js";import{t as oe}from"./Facts-B85tGVNy.js";import{a as se,i as ce,n as le,o,t as ue}from"./BundleActions-D2qND5Zo.js";import{i as de,r as et,t as V}from"./BundleTable-CsKiaM1Z.js";function H(e,t){return n=>{if(typeof n!=`string`||n.trim().length===0)throw Error(t);return`${e}-${n}`}}var U=n(t(),1),tt=e=>(e+1)%1e6,[nt,W]=e(`Tabs component was not found in the tree`),G={root:`m_89d60db1`,"list--default":`m_576c9d4`,list:`m_89d33d6d`,tab:`m_4ec4dce6`,panel:`m_b0c91715`,tabSection:`m_fc420b1f`,tabLabel:`m_42bbd1ae`,"tab--default":`m_539e827b`,"list--outline":`m_6772fbd5`,"tab--outline":`m_b59ab47c`,"tab--pills":`m_c3381914`},K=b(),M=r(e=>{let t=P(`TabsList`,null,e),{children:n,className:r,grow:i,justify:B,classNames:$,styles:c,style:l,mod:A,...d}=t,E=W();return K.jsx(a,{...E.getStyles(`list`,{className:r,style:l,classNames:$,styles:c,props:t,variant:E.variant}),role:`tablist`,variant:E.variant,mod:[{grow:i,orientation:E.orientation,placement:E.orientation===`vertical`&&E.placement,inverted:E.inverted},A],"aria-orientation":E.orientation,__vars:{"--tabs-justify":B},...d,children:n})});M.classes=G,M.displayName=`@mantine/core/TabsList`;var J=r(e=>{let t=P(`TabsPanel`,null,e),{children:n,className:r,value:i,classNames:B,styles:$,style:c,mod:l,keepMounted:A,...d}=t,E=j(),p=W();U.useEffect(()=>(p.setMountedPanel(i,!0),()=>{p.setMountedPanel(i,!1)}),[i]);let m=p.value===i,h=p.keepMounted||A,X=p.keepMountedMode!==`display-none`,_=h&&X&&E!==`test`?K.jsx(U.Activity,{mode:m?`visible`:`hidden`,children:n}):h||m?n:null;return K.jsx(a,{...p.getStyles(`panel`,{className:r,classNames:B,styles:$,style:[c,m?void 0:{display:`none`}],props:t}),mod:[{orientation:p.orientation},l],role:`tabpanel`,id:p.getPanelId(i),"aria-labelledby":p.getTabId(i),...d,children:_})});J.classes=G,J.displayName=`@mantine/core/TabsPanel`;var L=r(e=>{let t=P(`TabsTab`,null,e),{className:n,children:r,rightSection:i,leftSection:a,value:B,onClick:$,onKeyDown:c,disabled:l,color:A,style:d,classNames:E,styles:p,vars:h,mod:X,tabIndex:_,...Y}=t,y=O(),{dir:b}=N(),x=W(),S=B===x.value,w=e=>{x.onChange(x.allowTabDeactivation&&B===x.value?null:B),$?.(e)},T={classNames:E,styles:p,props:t};return K.jsxs(m,{...x.getStyles(`tab`,{className:n,style:d,variant:x.variant,...T}),disabled:l,unstyled:x.unstyled,variant:x.variant,mod:[{active:S,disabled:l,orientation:x.orientation,inverted:x.inverted,placement:x.orientation===`vertical`&&x.placement},X],role:`tab`,id:x.getTabId(B),"aria-selected":S,tabIndex:_===void 0?S||x.value===null?0:-1:_,"aria-controls":x.mountedPanels.current.has(B)?x.getPanelId(B):void 0,onClick:w,__vars:{"--tabs-color":A?C(A,y):void 0},onKeyDown:k({siblingSelector:`[role="tab"]`,parentSelector:`[role="tablist"]`,activateOnFocus:x.activateTabWithKeyboard,loop:x.loop,orientation:x.orientation||`horizontal`,dir:b,onKeyDown:c}),...Y,children:[a&&K.jsx(`span`,{...x.getStyles(`tabSection`,T),"data-position":`left`,children:a}),r&&K.jsx(`span`,{...x.getStyles(`tabLabel`,T),children:r}),i&&K.jsx(`span`,{...x.getStyles(`tabSection`,T),"data-position":`right`,children:i})]})});L.classes=G,L.displayName=`@mantine/core/TabsTab`;var D=`Tabs.Tab or Tabs.Panel component was rendered with invalid value or without value`,rt={keepMounted:!0,keepMountedMode:`activity`,orientation:`horizontal`,loop:!0,activateTabWithKeyboard:!0,variant:`default`,placement:`left`},Z=w((e,{radius:t,color:n,autoContrast:r})=>({root:{"--tabs-radius":c(t),"--tabs-color":C(n,e),"--tabs-text-color":te(r,e)?I({color:n,theme:e,autoContrast:r}):void 0}})),Q=r(e=>{let t=P(`Tabs`,rt,e),{defaultValue:n,value:r,onChange:i,orientation:B,children:$,loop:c,id:l,activateTabWithKeyboard:A,allowTabDeactivation:d,variant:E,color:p,radius:m,inverted:h,placement:X,keepMounted:_,keepMountedMode:Y,classNames:b,styles:S,unstyled:C,className:w,style:T,vars:f,autoContrast:g,mod:O,attributes:k,...u}=t,j=x(l),q=U.useRef(new Set),N=function(){let[,e]=U.useReducer(tt,0);return e}(),F=U.useCallback((e,t)=>{let n=q.current;t&&!n.has(e)?(n.add(e),N()):!t&&n.has(e)&&(n.delete(e),N())},[]),[I,v]=y({value:r,defaultValue:n,finalValue:null,onChange:i}),R=ee({name:`Tabs`,props:t,classes:G,className:w,style:T,classNames:b,styles:S,unstyled:C,attributes:k,vars:f,varsResolver:Z});return K.jsx(nt,{value:{placement:X,value:I,orientation:B,id:j,loop:c,activateTabWithKeyboard:A,getTabId:H(`${j}-tab`,D),getPanelId:H(`${j}-panel`,D),onChange:v,allowTabDeactivation:d,variant:E,color:p,radius:m,inverted:h,keepMounted:_,keepMountedMode:Y,unstyled:C,getStyles:R,mountedPanels:q,setMountedPanel:F},children:K.jsx(a,{id:j,variant:E,mod:[{orientation:B,inverted:B===`horizontal`&&h,placement:B===`vertical`&&X},O],...R(`root`),...u,children:$})})});Q.classes=G,Q.varsResolver=Z,Q.displayName=`@mantine/core/Tabs`,Q.Tab=L,Q.Panel=J,Q.List=M;var it=`If it may, a stolen copy can renew itself too, until you revoke it.`;function at({application:e,file:t}){let n=E(R,e,{enabled:F(R,e)}).data,r=E(S).data?.caPin;if(!n)return null;let i=`systemctl try-restart ${T(e)}`,a=[`csm`,`app`,`refresh`,t,`--server`,location.origin,`--ca-pin`,r??`PIN`,`--exec`,i];return K.jsx(X,{title:`Renewal`,actions:K.jsx(ie,{operation:_,name:e,small:!0,label:`Allow self-renewal`,description:`This applies to all files of ${T(e)}. ${it}`,hidden:n.selfRenewal,run:()=>function(e){let{name:t,description:n,owners:r,dns:i,ips:a,uris:B,authority:$,templates:c}=e;return h(_,t,{body:{description:n,owners:r,dns:i,ips:a,uris:B,authority:$,templates:c,selfRenewal:!0},headers:{"If-Match":e.etag}})}(n),command:()=>[`app`,`update`,T(e),`--self-renewal`]}),children:n.selfRenewal?K.jsxs(d,{gap:`xs`,children:[K.jsx(l,{children:`Keep this running on the application’s host. For a job that reads the file at each start, use --exec true.`}),K.jsx(z,{label:`renewal command`,code:a.map(re).join(` `)})]}):K.jsx(l,{children:`The file may not renew itself, so replace it before it expires.`})})}var s=Object.assign({"./code/direct/cqlsh.txt":`unzip $FILE -d bundle && cd bundle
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
`}),ot={Python:`python`,Java:`java`,Go:`go`,Node:`node`,"C#":`csharp`,cqlsh:`cqlsh`},st={certificate:`With its certificate`,password:`With a generated password`,none:`None`};function ct(){let e=B(),t=q(),n=E(u,e,{follows:[`${t}/clusters`]}),r=n.data;return K.jsx(Y,{title:T(e),parent:{label:`Bundles`,name:`${t}/bundles`},status:r&&K.jsx(V,{state:r.state,renewalDue:r.renewalDue,noAccess:r.noAccess}),actions:r&&K.jsxs(K.Fragment,{children:[K.jsx(o,{bundle:r}),K.jsx(se,{bundle:r}),K.jsx(ce,{bundle:r}),K.jsx(ue,{bundle:r})]}),children:K.jsx(g,{query:n,children:t=>K.jsxs(K.Fragment,{children:[K.jsx(le,{bundle:t}),K.jsx(v,{findings:t.warnings?.map(e=>({message:e}))}),K.jsx(lt,{bundle:t}),t.state===`active`&&K.jsx(ut,{name:e}),t.state===`active`&&t.application&&K.jsx(at,{application:t.application,file:`secure-connect-${T(e)}.zip`}),K.jsx(X,{title:`Access`,children:K.jsx(oe,{facts:{Application:t.application?K.jsx($,{name:t.application}):de(t),Cluster:T(t.cluster),Owner:K.jsx(ae,{actor:t.owner}),"Database roles":t.roles?.join(`, `),Login:st[t.login],JMX:t.jmx?`Full control of the nodes`:`No login`,"Renew from":t.renewalDue?`Now`:t.renewTime&&K.jsx(f,{value:t.renewTime,exact:!0})}})})]})})})}function lt({bundle:e}){return K.jsx(X,{title:`Versions`,description:`Each version can be downloaded once. Download it within 24 hours.`,children:K.jsx(ne,{label:`Versions`,rows:[...e.versions??[]].reverse(),rowKey:({number:e})=>e,columns:{Version:({number:e,role:t})=>K.jsxs(K.Fragment,{children:[e,K.jsx(i,{children:t})]}),State:({state:e,detail:t,leaked:n})=>K.jsxs(K.Fragment,{children:[K.jsx(V,{state:e}),n&&K.jsx(i,{children:`Reported as leaked`}),K.jsx(A,{text:t})]}),Downloaded:({downloadTime:e})=>e?K.jsx(f,{value:e}):`No`,Ends:({expireTime:e})=>K.jsx(f,{value:e}),"Last use":({lastUseTime:e})=>K.jsx(et,{value:e}),"":({number:t})=>K.jsx(o,{bundle:e,version:t})}})})}function ut({name:e}){let t=E(p,e,{follows:[e]}),n=t.data?.gateway===!1;return K.jsx(X,{title:`Connect`,description:n?`No gateway serves this file, so the code connects straight to the nodes.`:void 0,children:K.jsx(g,{query:t,children:t=>K.jsx(dt,{snippets:function(e,t){let n=(t.contactPoints??[]).map(e=>JSON.stringify(e)).join(`, `);return Object.entries(ot).map(([r,i])=>[r,(t.gateway&&(i!==`node`||t.gatewayHost!==`localhost`)&&s[`./code/gateway/${i}.txt`]||s[`./code/direct/${i}.txt`]||``).replace(`$FILE`,e).replace(`$HOSTS`,n).replace(`$PORT`,t.port).trimEnd()])}(`secure-connect-${T(e)}.zip`,t)})})})}function dt({snippets:e}){return K.jsxs(Q,{defaultValue:`Python`,children:[K.jsx(Q.List,{mb:`sm`,"aria-label":`Driver`,children:e.map(([e])=>K.jsx(Q.Tab,{value:e,children:e},e))}),e.map(([e,t])=>K.jsx(Q.Panel,{value:e,children:K.jsx(z,{label:`code`,code:t})},e))]})}export{ct as default};