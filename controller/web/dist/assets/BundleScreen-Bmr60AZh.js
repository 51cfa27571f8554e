import{$,Al as c,Bl as e,Dl as C,F,Hs as a,Kc as B,Nc as s,Nl as t,Or as l,Q,Ts as d,Uc as b,Us as p,Yc as n,Z,al as x,br as _,el as L,et as y,f,g,gl as S,il as r,it as w,j,jl as E,kr as D,lt as O,nl as k,ol as A,qc as T,rl as M,si as N,sl as P,tt as i,ul as I,v,wc as R,yl as ee}from"./index-Ck9UdXvd.js";import{i as te,t as ne}from"./DataTable-BhqPsdAA.js";import{l as re,t as ie}from"./Action-C-8JZ0tl.js";import{t as z}from"./CodeBlock-DYmIHv36.js";import{t as ae}from"./Actor-DtlpFwC6.js";import{t as oe}from"./Facts-C5egl66H.js";import{a as se,i as ce,n as le,o,t as ue}from"./BundleActions-DnitVS43.js";import{i as de,r as et,t as V}from"./BundleTable-CAfPoyWG.js";function H(e,t){return n=>{if(typeof n!=`string`||n.trim().length===0)throw Error(t);return`${e}-${n}`}}var U=e(t(),1),tt=e=>(e+1)%1e6,[nt,W]=E(`Tabs component was not found in the tree`),G={root:`m_89d60db1`,"list--default":`m_576c9d4`,list:`m_89d33d6d`,tab:`m_4ec4dce6`,panel:`m_b0c91715`,tabSection:`m_fc420b1f`,tabLabel:`m_42bbd1ae`,"tab--default":`m_539e827b`,"list--outline":`m_6772fbd5`,"tab--outline":`m_b59ab47c`,"tab--pills":`m_c3381914`},K=r(),q=n(e=>{let t=k(`TabsList`,null,e),{children:n,className:r,grow:F,justify:a,classNames:B,styles:s,style:c,mod:l,...Q}=t,d=W();return K.jsx(T,{...d.getStyles(`list`,{className:r,style:c,classNames:B,styles:s,props:t,variant:d.variant}),role:`tablist`,variant:d.variant,mod:[{grow:F,orientation:d.orientation,placement:d.orientation===`vertical`&&d.placement,inverted:d.inverted},l],"aria-orientation":d.orientation,__vars:{"--tabs-justify":a},...Q,children:n})});q.classes=G,q.displayName=`@mantine/core/TabsList`;var J=n(e=>{let t=k(`TabsPanel`,null,e),{children:n,className:r,value:F,classNames:a,styles:B,style:s,mod:c,keepMounted:l,...Q}=t,d=x(),b=W();U.useEffect(()=>(b.setMountedPanel(F,!0),()=>{b.setMountedPanel(F,!1)}),[F]);let p=b.value===F,$=b.keepMounted||l,Z=b.keepMountedMode!==`display-none`,_=$&&Z&&d!==`test`?K.jsx(U.Activity,{mode:p?`visible`:`hidden`,children:n}):$||p?n:null;return K.jsx(T,{...b.getStyles(`panel`,{className:r,classNames:a,styles:B,style:[s,p?void 0:{display:`none`}],props:t}),mod:[{orientation:b.orientation},c],role:`tabpanel`,id:b.getPanelId(F),"aria-labelledby":b.getTabId(F),...Q,children:_})});J.classes=G,J.displayName=`@mantine/core/TabsPanel`;var Y=n(e=>{let t=k(`TabsTab`,null,e),{className:n,children:r,rightSection:F,leftSection:a,value:s,onClick:l,onKeyDown:Q,disabled:d,color:p,style:$,classNames:Z,styles:x,vars:_,mod:L,tabIndex:y,...f}=t,g=M(),{dir:S}=B(),C=W(),w=s===C.value,j=e=>{C.onChange(C.allowTabDeactivation&&s===C.value?null:s),l?.(e)},E={classNames:Z,styles:x,props:t};return K.jsxs(b,{...C.getStyles(`tab`,{className:n,style:$,variant:C.variant,...E}),disabled:d,unstyled:C.unstyled,variant:C.variant,mod:[{active:w,disabled:d,orientation:C.orientation,inverted:C.inverted,placement:C.orientation===`vertical`&&C.placement},L],role:`tab`,id:C.getTabId(s),"aria-selected":w,tabIndex:y===void 0?w||C.value===null?0:-1:y,"aria-controls":C.mountedPanels.current.has(s)?C.getPanelId(s):void 0,onClick:j,__vars:{"--tabs-color":p?P(p,g):void 0},onKeyDown:c({siblingSelector:`[role="tab"]`,parentSelector:`[role="tablist"]`,activateOnFocus:C.activateTabWithKeyboard,loop:C.loop,orientation:C.orientation||`horizontal`,dir:S,onKeyDown:Q}),...f,children:[a&&K.jsx(`span`,{...C.getStyles(`tabSection`,E),"data-position":`left`,children:a}),r&&K.jsx(`span`,{...C.getStyles(`tabLabel`,E),children:r}),F&&K.jsx(`span`,{...C.getStyles(`tabSection`,E),"data-position":`right`,children:F})]})});Y.classes=G,Y.displayName=`@mantine/core/TabsTab`;var X=`Tabs.Tab or Tabs.Panel component was rendered with invalid value or without value`,rt={keepMounted:!0,keepMountedMode:`activity`,orientation:`horizontal`,loop:!0,activateTabWithKeyboard:!0,variant:`default`,placement:`left`},h=I((e,{radius:t,color:n,autoContrast:r})=>({root:{"--tabs-radius":C(t),"--tabs-color":P(n,e),"--tabs-text-color":te(r,e)?A({color:n,theme:e,autoContrast:r}):void 0}})),u=n(e=>{let t=k(`Tabs`,rt,e),{defaultValue:n,value:r,onChange:F,orientation:a,children:B,loop:s,id:c,activateTabWithKeyboard:l,allowTabDeactivation:Q,variant:d,color:b,radius:p,inverted:$,placement:Z,keepMounted:x,keepMountedMode:_,classNames:y,styles:f,unstyled:g,className:C,style:w,vars:j,autoContrast:E,mod:D,attributes:O,...A}=t,M=ee(c),N=U.useRef(new Set),P=function(){let[,e]=U.useReducer(tt,0);return e}(),i=U.useCallback((e,t)=>{let n=N.current;t&&!n.has(e)?(n.add(e),P()):!t&&n.has(e)&&(n.delete(e),P())},[]),[I,v]=S({value:r,defaultValue:n,finalValue:null,onChange:F}),R=L({name:`Tabs`,props:t,classes:G,className:C,style:w,classNames:y,styles:f,unstyled:g,attributes:O,vars:j,varsResolver:h});return K.jsx(nt,{value:{placement:Z,value:I,orientation:a,id:M,loop:s,activateTabWithKeyboard:l,getTabId:H(`${M}-tab`,X),getPanelId:H(`${M}-panel`,X),onChange:v,allowTabDeactivation:Q,variant:d,color:b,radius:p,inverted:$,keepMounted:x,keepMountedMode:_,unstyled:g,getStyles:R,mountedPanels:N,setMountedPanel:i},children:K.jsx(T,{id:M,variant:d,mod:[{orientation:a,inverted:a===`horizontal`&&$,placement:a===`vertical`&&Z},D],...R(`root`),...A,children:B})})});u.classes=G,u.varsResolver=h,u.displayName=`@mantine/core/Tabs`,u.Tab=Y,u.Panel=J,u.List=q;var it=`If it may, a stolen copy can renew itself too, until you revoke it.`;function at({application:e,file:t}){let n=a(_,e,{enabled:j(_,e)}).data,r=a(N).data?.caPin;if(!n)return null;let F=`systemctl try-restart ${O(e)}`,B=[`csm`,`app`,`refresh`,t,`--server`,location.origin,`--ca-pin`,r??`PIN`,`--exec`,F];return K.jsx(i,{title:`Renewal`,actions:K.jsx(ie,{operation:d,name:e,small:!0,label:`Allow self-renewal`,description:`This applies to all files of ${O(e)}. ${it}`,hidden:n.selfRenewal,run:()=>function(e){let{name:t,description:n,owners:r,dns:F,ips:a,uris:B,authority:s,templates:c}=e;return p(d,t,{body:{description:n,owners:r,dns:F,ips:a,uris:B,authority:s,templates:c,selfRenewal:!0},headers:{"If-Match":e.etag}})}(n),command:()=>[`app`,`update`,O(e),`--self-renewal`]}),children:n.selfRenewal?K.jsxs(R,{gap:`xs`,children:[K.jsx(s,{children:`Keep this running on the application’s host. For a job that reads the file at each start, use --exec true.`}),K.jsx(z,{label:`renewal command`,code:B.map(re).join(` `)})]}):K.jsx(s,{children:`The file may not renew itself, so replace it before it expires.`})})}var m=Object.assign({"./code/direct/cqlsh.txt":`unzip $FILE -d bundle && cd bundle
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
`}),ot={Python:`python`,Java:`java`,Go:`go`,Node:`node`,"C#":`csharp`,cqlsh:`cqlsh`},st={certificate:`With its certificate`,password:`With a generated password`,none:`None`};function ct(){let e=Z(),t=Q(),n=a(l,e,{follows:[`${t}/clusters`]}),r=n.data;return K.jsx(y,{title:O(e),parent:{label:`Bundles`,name:`${t}/bundles`},status:r&&K.jsx(V,{state:r.state,renewalDue:r.renewalDue,noAccess:r.noAccess}),actions:r&&K.jsxs(K.Fragment,{children:[K.jsx(o,{bundle:r}),K.jsx(se,{bundle:r}),K.jsx(ce,{bundle:r}),K.jsx(ue,{bundle:r})]}),children:K.jsx(g,{query:n,children:t=>K.jsxs(K.Fragment,{children:[K.jsx(le,{bundle:t}),K.jsx(v,{findings:t.warnings?.map(e=>({message:e}))}),K.jsx(lt,{bundle:t}),t.state===`active`&&K.jsx(ut,{name:e}),t.state===`active`&&t.application&&K.jsx(at,{application:t.application,file:`secure-connect-${O(e)}.zip`}),K.jsx(i,{title:`Access`,children:K.jsx(oe,{facts:{Application:t.application?K.jsx(w,{name:t.application}):de(t),Cluster:O(t.cluster),Owner:K.jsx(ae,{actor:t.owner}),"Database roles":t.roles?.join(`, `),Login:st[t.login],JMX:t.jmx?`Full control of the nodes`:`No login`,"Renew from":t.renewalDue?`Now`:t.renewTime&&K.jsx(f,{value:t.renewTime,exact:!0})}})})]})})})}function lt({bundle:e}){return K.jsx(i,{title:`Versions`,description:`Each version can be downloaded once. Download it within 24 hours.`,children:K.jsx(ne,{label:`Versions`,rows:[...e.versions??[]].reverse(),rowKey:({number:e})=>e,columns:{Version:({number:e,role:t})=>K.jsxs(K.Fragment,{children:[e,K.jsx($,{children:t})]}),State:({state:e,detail:t,leaked:n})=>K.jsxs(K.Fragment,{children:[K.jsx(V,{state:e}),n&&K.jsx($,{children:`Reported as leaked`}),K.jsx(F,{text:t})]}),Downloaded:({downloadTime:e})=>e?K.jsx(f,{value:e}):`No`,Ends:({expireTime:e})=>K.jsx(f,{value:e}),"Last use":({lastUseTime:e})=>K.jsx(et,{value:e}),"":({number:t})=>K.jsx(o,{bundle:e,version:t})}})})}function ut({name:e}){let t=a(D,e,{follows:[e]}),n=t.data?.gateway===!1;return K.jsx(i,{title:`Connect`,description:n?`This file names no gateway, so the code connects straight to the nodes.`:void 0,children:K.jsx(g,{query:t,children:t=>K.jsx(dt,{snippets:function(e,t){let n=(t.contactPoints??[]).map(e=>JSON.stringify(e)).join(`, `);return Object.entries(ot).map(([r,F])=>[r,(t.gateway&&(F!==`node`||t.gatewayHost!==`localhost`)&&m[`./code/gateway/${F}.txt`]||m[`./code/direct/${F}.txt`]||``).replace(`$FILE`,e).replace(`$HOSTS`,n).replace(`$PORT`,t.port).trimEnd()])}(`secure-connect-${O(e)}.zip`,t)})})})}function dt({snippets:e}){return K.jsxs(u,{defaultValue:`Python`,children:[K.jsx(u.List,{mb:`sm`,"aria-label":`Driver`,children:e.map(([e])=>K.jsx(u.Tab,{value:e,children:e},e))}),e.map(([e,t])=>K.jsx(u.Panel,{value:e,children:K.jsx(z,{label:`code`,code:t})},e))]})}export{ct as default};