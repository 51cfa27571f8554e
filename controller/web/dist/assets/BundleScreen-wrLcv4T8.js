import{$,$c as e,Dr as i,El as t,Fl as n,Hc as a,I,L,Ls as c,Oc as l,Ol as r,Or as d,Qc as f,R,Rc as M,Rs as h,Sl as g,Tl as _,Vc as s,Wc as y,Yc as w,Zc as x,al as S,at as C,b,bs as T,dl as E,el as D,et as O,it as k,j,lt as A,m,ml as ee,nl as N,oi as P,tl as F,tt as V,v,yc as p,yr as z}from"./index-zCiHmCr-.js";import{i as te,t as ne}from"./DataTable-CXhDvl6c.js";import{l as re,t as ie}from"./Action-C-ywFnW0.js";import{t as B}from"./CodeBlock-Bzqdw7SI.js";import{t as ae}from"./Facts-DIGJLSAt.js";import{a as oe,i as se,n as ce,o,t as le}from"./BundleActions-BcAyraMq.js";import{i as ue,r as de,t as H}from"./BundleTable-DluH3IlP.js";function U(e,t){return n=>{if(typeof n!=`string`||n.trim().length===0)throw Error(t);return`${e}-${n}`}}var W=n(r(),1),et=e=>(e+1)%1e6,[tt,G]=t(`Tabs component was not found in the tree`),K={root:`m_89d60db1`,"list--default":`m_576c9d4`,list:`m_89d33d6d`,tab:`m_4ec4dce6`,panel:`m_b0c91715`,tabSection:`m_fc420b1f`,tabLabel:`m_42bbd1ae`,"tab--default":`m_539e827b`,"list--outline":`m_6772fbd5`,"tab--outline":`m_b59ab47c`,"tab--pills":`m_c3381914`},q=e(),J=y(e=>{let t=x(`TabsList`,null,e),{children:n,className:r,grow:i,justify:I,classNames:L,styles:c,style:l,mod:$,...d}=t,f=G();return q.jsx(a,{...f.getStyles(`list`,{className:r,style:l,classNames:L,styles:c,props:t,variant:f.variant}),role:`tablist`,variant:f.variant,mod:[{grow:i,orientation:f.orientation,placement:f.orientation===`vertical`&&f.placement,inverted:f.inverted},$],"aria-orientation":f.orientation,__vars:{"--tabs-justify":I},...d,children:n})});J.classes=K,J.displayName=`@mantine/core/TabsList`;var Y=y(e=>{let t=x(`TabsPanel`,null,e),{children:n,className:r,value:i,classNames:I,styles:L,style:c,mod:l,keepMounted:$,...d}=t,f=D(),R=G();W.useEffect(()=>(R.setMountedPanel(i,!0),()=>{R.setMountedPanel(i,!1)}),[i]);let M=R.value===i,h=R.keepMounted||$,g=R.keepMountedMode!==`display-none`,_=h&&g&&f!==`test`?q.jsx(W.Activity,{mode:M?`visible`:`hidden`,children:n}):h||M?n:null;return q.jsx(a,{...R.getStyles(`panel`,{className:r,classNames:I,styles:L,style:[c,M?void 0:{display:`none`}],props:t}),mod:[{orientation:R.orientation},l],role:`tabpanel`,id:R.getPanelId(i),"aria-labelledby":R.getTabId(i),...d,children:_})});Y.classes=K,Y.displayName=`@mantine/core/TabsPanel`;var X=y(e=>{let t=x(`TabsTab`,null,e),{className:n,children:r,rightSection:i,leftSection:a,value:I,onClick:L,onKeyDown:c,disabled:l,color:$,style:d,classNames:R,styles:h,vars:g,mod:y,tabIndex:w,...S}=t,C=f(),{dir:b}=s(),T=G(),E=I===T.value,D=e=>{T.onChange(T.allowTabDeactivation&&I===T.value?null:I),L?.(e)},O={classNames:R,styles:h,props:t};return q.jsxs(M,{...T.getStyles(`tab`,{className:n,style:d,variant:T.variant,...O}),disabled:l,unstyled:T.unstyled,variant:T.variant,mod:[{active:E,disabled:l,orientation:T.orientation,inverted:T.inverted,placement:T.orientation===`vertical`&&T.placement},y],role:`tab`,id:T.getTabId(I),"aria-selected":E,tabIndex:w===void 0?E||T.value===null?0:-1:w,"aria-controls":T.mountedPanels.current.has(I)?T.getPanelId(I):void 0,onClick:D,__vars:{"--tabs-color":$?N($,C):void 0},onKeyDown:_({siblingSelector:`[role="tab"]`,parentSelector:`[role="tablist"]`,activateOnFocus:T.activateTabWithKeyboard,loop:T.loop,orientation:T.orientation||`horizontal`,dir:b,onKeyDown:c}),...S,children:[a&&q.jsx(`span`,{...T.getStyles(`tabSection`,O),"data-position":`left`,children:a}),r&&q.jsx(`span`,{...T.getStyles(`tabLabel`,O),children:r}),i&&q.jsx(`span`,{...T.getStyles(`tabSection`,O),"data-position":`right`,children:i})]})});X.classes=K,X.displayName=`@mantine/core/TabsTab`;var Z=`Tabs.Tab or Tabs.Panel component was rendered with invalid value or without value`,nt={keepMounted:!0,keepMountedMode:`activity`,orientation:`horizontal`,loop:!0,activateTabWithKeyboard:!0,variant:`default`,placement:`left`},Q=S((e,{radius:t,color:n,autoContrast:r})=>({root:{"--tabs-radius":g(t),"--tabs-color":N(n,e),"--tabs-text-color":te(r,e)?F({color:n,theme:e,autoContrast:r}):void 0}})),u=y(e=>{let t=x(`Tabs`,nt,e),{defaultValue:n,value:r,onChange:i,orientation:I,children:L,loop:c,id:l,activateTabWithKeyboard:$,allowTabDeactivation:d,variant:f,color:R,radius:M,inverted:h,placement:g,keepMounted:_,keepMountedMode:s,classNames:y,styles:S,unstyled:C,className:b,style:T,vars:D,autoContrast:O,mod:k,attributes:j,...A}=t,m=ee(l),N=W.useRef(new Set),P=function(){let[,e]=W.useReducer(et,0);return e}(),F=W.useCallback((e,t)=>{let n=N.current;t&&!n.has(e)?(n.add(e),P()):!t&&n.has(e)&&(n.delete(e),P())},[]),[V,v]=E({value:r,defaultValue:n,finalValue:null,onChange:i}),p=w({name:`Tabs`,props:t,classes:K,className:b,style:T,classNames:y,styles:S,unstyled:C,attributes:j,vars:D,varsResolver:Q});return q.jsx(tt,{value:{placement:g,value:V,orientation:I,id:m,loop:c,activateTabWithKeyboard:$,getTabId:U(`${m}-tab`,Z),getPanelId:U(`${m}-panel`,Z),onChange:v,allowTabDeactivation:d,variant:f,color:R,radius:M,inverted:h,keepMounted:_,keepMountedMode:s,unstyled:C,getStyles:p,mountedPanels:N,setMountedPanel:F},children:q.jsx(a,{id:m,variant:f,mod:[{orientation:I,inverted:I===`horizontal`&&h,placement:I===`vertical`&&g},k],...p(`root`),...A,children:L})})});u.classes=K,u.varsResolver=Q,u.displayName=`@mantine/core/Tabs`,u.Tab=X,u.Panel=Y,u.List=J;var rt=`If it may, a stolen copy can renew itself too, until you revoke it.`;function it({application:e,file:t}){let n=c(z,e,{enabled:j(z,e)}).data,r=c(P).data?.caPin;if(!n)return null;let i=`systemctl try-restart ${A(e)}`,a=[`csm`,`app`,`refresh`,t,`--server`,location.origin,`--ca-pin`,r??`PIN`,`--exec`,i];return q.jsx(V,{title:`Renewal`,actions:q.jsx(ie,{operation:T,name:e,small:!0,label:`Allow self-renewal`,description:`This applies to all files of ${A(e)}. ${rt}`,hidden:n.selfRenewal,run:()=>function(e){let{name:t,description:n,owners:r,dns:i,ips:a,uris:I,authority:L,templates:c}=e;return h(T,t,{body:{description:n,owners:r,dns:i,ips:a,uris:I,authority:L,templates:c,selfRenewal:!0},headers:{"If-Match":e.etag}})}(n),command:()=>[`app`,`update`,A(e),`--self-renewal`]}),children:n.selfRenewal?q.jsxs(p,{gap:`xs`,children:[q.jsx(l,{children:`Keep this running on the application’s host. For a job that reads the file at each start, use --exec true.`}),q.jsx(B,{label:`renewal command`,code:a.map(re).join(` `)})]}):q.jsx(l,{children:`The file may not renew itself, so replace it before it expires.`})})}var at=Object.assign({"./code/direct/cqlsh.txt":`unzip $FILE -d bundle && cd bundle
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
`}),ot={Python:`python`,Java:`java`,Go:`go`,Node:`node`,"C#":`csharp`,cqlsh:`cqlsh`},st={certificate:`With its certificate`,password:`With a generated password`,none:`None`};function ct(){let e=I(),t=L(),n=c(i,e,{follows:[`${t}/clusters`]}),r=n.data;return q.jsx(O,{title:A(e),parent:{label:`Bundles`,name:`${t}/bundles`},status:r&&q.jsx(H,{state:r.state,renewalDue:r.renewalDue,noAccess:r.noAccess}),actions:r&&q.jsxs(q.Fragment,{children:[q.jsx(o,{bundle:r}),q.jsx(oe,{bundle:r}),q.jsx(se,{bundle:r}),q.jsx(le,{bundle:r})]}),children:q.jsx(v,{query:n,children:t=>q.jsxs(q.Fragment,{children:[q.jsx(ce,{bundle:t}),q.jsx(b,{findings:t.warnings?.map(e=>({message:e}))}),q.jsx(lt,{bundle:t}),t.state===`active`&&q.jsx(ut,{name:e}),t.state===`active`&&t.application&&q.jsx(it,{application:t.application,file:`secure-connect-${A(e)}.zip`}),q.jsx(V,{title:`Access`,children:q.jsx(ae,{facts:{Application:t.application?q.jsx(k,{name:t.application}):ue(t),Cluster:A(t.cluster),Owner:C(t.owner),"Database roles":t.roles?.join(`, `),Login:st[t.login],JMX:t.jmx?`Full control of the nodes`:`No login`,"Renew from":t.renewalDue?`Now`:t.renewTime&&q.jsx(m,{value:t.renewTime,exact:!0})}})})]})})})}function lt({bundle:e}){return q.jsx(V,{title:`Versions`,description:`Each version can be downloaded once. Download it within 24 hours.`,children:q.jsx(ne,{label:`Versions`,rows:[...e.versions??[]].reverse(),rowKey:({number:e})=>e,columns:{Version:({number:e,role:t})=>q.jsxs(q.Fragment,{children:[e,q.jsx($,{children:t})]}),State:({state:e,detail:t,leaked:n})=>q.jsxs(q.Fragment,{children:[q.jsx(H,{state:e}),n&&q.jsx($,{children:`Reported as leaked`}),q.jsx(R,{text:t})]}),Downloaded:({downloadTime:e})=>e?q.jsx(m,{value:e}):`No`,Ends:({expireTime:e})=>q.jsx(m,{value:e}),"Last use":({lastUseTime:e})=>q.jsx(de,{value:e}),"":({number:t})=>q.jsx(o,{bundle:e,version:t})}})})}function ut({name:e}){let t=c(d,e,{follows:[e]}),n=t.data?.gateway===!1;return q.jsx(V,{title:`Connect`,description:n?`This file names no gateway, so the code connects straight to the nodes.`:void 0,children:q.jsx(v,{query:t,children:t=>q.jsx(dt,{snippets:function(e,t){let n=(t.contactPoints??[]).map(e=>JSON.stringify(e)).join(`, `);return Object.entries(ot).map(([r,i])=>[r,(t.gateway&&at[`./code/gateway/${i}.txt`]||at[`./code/direct/${i}.txt`]||``).replace(`$FILE`,e).replace(`$HOSTS`,n).replace(`$PORT`,t.port).trimEnd()])}(`secure-connect-${A(e)}.zip`,t)})})})}function dt({snippets:e}){return q.jsxs(u,{defaultValue:`Python`,children:[q.jsx(u.List,{mb:`sm`,"aria-label":`Driver`,children:e.map(([e])=>q.jsx(u.Tab,{value:e,children:e},e))}),e.map(([e,t])=>q.jsx(u.Panel,{value:e,children:q.jsx(B,{label:`code`,code:t})},e))]})}export{ct as default};