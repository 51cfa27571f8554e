import{$,Al as l,Bl as e,Dl as S,Hs as i,I,Kc as B,L,Nc as c,Nl as t,Or as u,R,Ts as f,Uc as p,Us as O,Yc as n,al as g,b,br as s,el as y,et as _,gl as x,il as r,it as C,j,jl as T,kr as E,lt as D,m,nl as k,ol as A,qc as w,rl as M,si as N,sl as P,tt as F,ul as a,v,wc as d,yl as ee}from"./index-CQat_DgN.js";import{i as te,t as ne}from"./DataTable-2cO9TmJ6.js";import{l as re,t as ie}from"./Action-OqYeGFs7.js";import{t as z}from"./CodeBlock-Dc8Ri2dR.js";import{t as ae}from"./Actor-C3CHcUzA.js";import{t as oe}from"./Facts-BqRWCiDp.js";import{a as se,i as ce,n as le,o,t as ue}from"./BundleActions-eqL0w7Mh.js";import{i as de,r as et,t as V}from"./BundleTable-DW7dRunS.js";function H(e,t){return n=>{if(typeof n!=`string`||n.trim().length===0)throw Error(t);return`${e}-${n}`}}var U=e(t(),1),tt=e=>(e+1)%1e6,[nt,W]=T(`Tabs component was not found in the tree`),G={root:`m_89d60db1`,"list--default":`m_576c9d4`,list:`m_89d33d6d`,tab:`m_4ec4dce6`,panel:`m_b0c91715`,tabSection:`m_fc420b1f`,tabLabel:`m_42bbd1ae`,"tab--default":`m_539e827b`,"list--outline":`m_6772fbd5`,"tab--outline":`m_b59ab47c`,"tab--pills":`m_c3381914`},K=r(),q=n(e=>{let t=k(`TabsList`,null,e),{children:n,className:r,grow:i,justify:I,classNames:B,styles:L,style:c,mod:l,...u}=t,R=W();return K.jsx(w,{...R.getStyles(`list`,{className:r,style:c,classNames:B,styles:L,props:t,variant:R.variant}),role:`tablist`,variant:R.variant,mod:[{grow:i,orientation:R.orientation,placement:R.orientation===`vertical`&&R.placement,inverted:R.inverted},l],"aria-orientation":R.orientation,__vars:{"--tabs-justify":I},...u,children:n})});q.classes=G,q.displayName=`@mantine/core/TabsList`;var J=n(e=>{let t=k(`TabsPanel`,null,e),{children:n,className:r,value:i,classNames:I,styles:B,style:L,mod:c,keepMounted:l,...u}=t,R=g(),f=W();U.useEffect(()=>(f.setMountedPanel(i,!0),()=>{f.setMountedPanel(i,!1)}),[i]);let p=f.value===i,O=f.keepMounted||l,$=f.keepMountedMode!==`display-none`,b=O&&$&&R!==`test`?K.jsx(U.Activity,{mode:p?`visible`:`hidden`,children:n}):O||p?n:null;return K.jsx(w,{...f.getStyles(`panel`,{className:r,classNames:I,styles:B,style:[L,p?void 0:{display:`none`}],props:t}),mod:[{orientation:f.orientation},c],role:`tabpanel`,id:f.getPanelId(i),"aria-labelledby":f.getTabId(i),...u,children:b})});J.classes=G,J.displayName=`@mantine/core/TabsPanel`;var Y=n(e=>{let t=k(`TabsTab`,null,e),{className:n,children:r,rightSection:i,leftSection:I,value:L,onClick:c,onKeyDown:u,disabled:R,color:f,style:O,classNames:$,styles:g,vars:b,mod:s,tabIndex:y,..._}=t,x=M(),{dir:S}=B(),C=W(),j=L===C.value,T=e=>{C.onChange(C.allowTabDeactivation&&L===C.value?null:L),c?.(e)},E={classNames:$,styles:g,props:t};return K.jsxs(p,{...C.getStyles(`tab`,{className:n,style:O,variant:C.variant,...E}),disabled:R,unstyled:C.unstyled,variant:C.variant,mod:[{active:j,disabled:R,orientation:C.orientation,inverted:C.inverted,placement:C.orientation===`vertical`&&C.placement},s],role:`tab`,id:C.getTabId(L),"aria-selected":j,tabIndex:y===void 0?j||C.value===null?0:-1:y,"aria-controls":C.mountedPanels.current.has(L)?C.getPanelId(L):void 0,onClick:T,__vars:{"--tabs-color":f?P(f,x):void 0},onKeyDown:l({siblingSelector:`[role="tab"]`,parentSelector:`[role="tablist"]`,activateOnFocus:C.activateTabWithKeyboard,loop:C.loop,orientation:C.orientation||`horizontal`,dir:S,onKeyDown:u}),..._,children:[I&&K.jsx(`span`,{...C.getStyles(`tabSection`,E),"data-position":`left`,children:I}),r&&K.jsx(`span`,{...C.getStyles(`tabLabel`,E),children:r}),i&&K.jsx(`span`,{...C.getStyles(`tabSection`,E),"data-position":`right`,children:i})]})});Y.classes=G,Y.displayName=`@mantine/core/TabsTab`;var X=`Tabs.Tab or Tabs.Panel component was rendered with invalid value or without value`,rt={keepMounted:!0,keepMountedMode:`activity`,orientation:`horizontal`,loop:!0,activateTabWithKeyboard:!0,variant:`default`,placement:`left`},Z=a((e,{radius:t,color:n,autoContrast:r})=>({root:{"--tabs-radius":S(t),"--tabs-color":P(n,e),"--tabs-text-color":te(r,e)?A({color:n,theme:e,autoContrast:r}):void 0}})),Q=n(e=>{let t=k(`Tabs`,rt,e),{defaultValue:n,value:r,onChange:i,orientation:I,children:B,loop:L,id:c,activateTabWithKeyboard:l,allowTabDeactivation:u,variant:R,color:f,radius:p,inverted:O,placement:$,keepMounted:g,keepMountedMode:b,classNames:s,styles:_,unstyled:S,className:C,style:j,vars:T,autoContrast:E,mod:D,attributes:m,...A}=t,M=ee(c),N=U.useRef(new Set),P=function(){let[,e]=U.useReducer(tt,0);return e}(),F=U.useCallback((e,t)=>{let n=N.current;t&&!n.has(e)?(n.add(e),P()):!t&&n.has(e)&&(n.delete(e),P())},[]),[a,v]=x({value:r,defaultValue:n,finalValue:null,onChange:i}),d=y({name:`Tabs`,props:t,classes:G,className:C,style:j,classNames:s,styles:_,unstyled:S,attributes:m,vars:T,varsResolver:Z});return K.jsx(nt,{value:{placement:$,value:a,orientation:I,id:M,loop:L,activateTabWithKeyboard:l,getTabId:H(`${M}-tab`,X),getPanelId:H(`${M}-panel`,X),onChange:v,allowTabDeactivation:u,variant:R,color:f,radius:p,inverted:O,keepMounted:g,keepMountedMode:b,unstyled:S,getStyles:d,mountedPanels:N,setMountedPanel:F},children:K.jsx(w,{id:M,variant:R,mod:[{orientation:I,inverted:I===`horizontal`&&O,placement:I===`vertical`&&$},D],...d(`root`),...A,children:B})})});Q.classes=G,Q.varsResolver=Z,Q.displayName=`@mantine/core/Tabs`,Q.Tab=Y,Q.Panel=J,Q.List=q;var it=`If it may, a stolen copy can renew itself too, until you revoke it.`;function at({application:e,file:t}){let n=i(s,e,{enabled:j(s,e)}).data,r=i(N).data?.caPin;if(!n)return null;let I=`systemctl try-restart ${D(e)}`,B=[`csm`,`app`,`refresh`,t,`--server`,location.origin,`--ca-pin`,r??`PIN`,`--exec`,I];return K.jsx(F,{title:`Renewal`,actions:K.jsx(ie,{operation:f,name:e,small:!0,label:`Allow self-renewal`,description:`This applies to all files of ${D(e)}. ${it}`,hidden:n.selfRenewal,run:()=>function(e){let{name:t,description:n,owners:r,dns:i,ips:I,uris:B,authority:L,templates:c}=e;return O(f,t,{body:{description:n,owners:r,dns:i,ips:I,uris:B,authority:L,templates:c,selfRenewal:!0},headers:{"If-Match":e.etag}})}(n),command:()=>[`app`,`update`,D(e),`--self-renewal`]}),children:n.selfRenewal?K.jsxs(d,{gap:`xs`,children:[K.jsx(c,{children:`Keep this running on the application’s host. For a job that reads the file at each start, use --exec true.`}),K.jsx(z,{label:`renewal command`,code:B.map(re).join(` `)})]}):K.jsx(c,{children:`The file may not renew itself, so replace it before it expires.`})})}var h=Object.assign({"./code/direct/cqlsh.txt":`unzip $FILE -d bundle && cd bundle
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
`}),ot={Python:`python`,Java:`java`,Go:`go`,Node:`node`,"C#":`csharp`,cqlsh:`cqlsh`},st={certificate:`With its certificate`,password:`With a generated password`,none:`None`};function ct(){let e=I(),t=L(),n=i(u,e,{follows:[`${t}/clusters`]}),r=n.data;return K.jsx(_,{title:D(e),parent:{label:`Bundles`,name:`${t}/bundles`},status:r&&K.jsx(V,{state:r.state,renewalDue:r.renewalDue,noAccess:r.noAccess}),actions:r&&K.jsxs(K.Fragment,{children:[K.jsx(o,{bundle:r}),K.jsx(se,{bundle:r}),K.jsx(ce,{bundle:r}),K.jsx(ue,{bundle:r})]}),children:K.jsx(v,{query:n,children:t=>K.jsxs(K.Fragment,{children:[K.jsx(le,{bundle:t}),K.jsx(b,{findings:t.warnings?.map(e=>({message:e}))}),K.jsx(lt,{bundle:t}),t.state===`active`&&K.jsx(ut,{name:e}),t.state===`active`&&t.application&&K.jsx(at,{application:t.application,file:`secure-connect-${D(e)}.zip`}),K.jsx(F,{title:`Access`,children:K.jsx(oe,{facts:{Application:t.application?K.jsx(C,{name:t.application}):de(t),Cluster:D(t.cluster),Owner:K.jsx(ae,{actor:t.owner}),"Database roles":t.roles?.join(`, `),Login:st[t.login],JMX:t.jmx?`Full control of the nodes`:`No login`,"Renew from":t.renewalDue?`Now`:t.renewTime&&K.jsx(m,{value:t.renewTime,exact:!0})}})})]})})})}function lt({bundle:e}){return K.jsx(F,{title:`Versions`,description:`Each version can be downloaded once. Download it within 24 hours.`,children:K.jsx(ne,{label:`Versions`,rows:[...e.versions??[]].reverse(),rowKey:({number:e})=>e,columns:{Version:({number:e,role:t})=>K.jsxs(K.Fragment,{children:[e,K.jsx($,{children:t})]}),State:({state:e,detail:t,leaked:n})=>K.jsxs(K.Fragment,{children:[K.jsx(V,{state:e}),n&&K.jsx($,{children:`Reported as leaked`}),K.jsx(R,{text:t})]}),Downloaded:({downloadTime:e})=>e?K.jsx(m,{value:e}):`No`,Ends:({expireTime:e})=>K.jsx(m,{value:e}),"Last use":({lastUseTime:e})=>K.jsx(et,{value:e}),"":({number:t})=>K.jsx(o,{bundle:e,version:t})}})})}function ut({name:e}){let t=i(E,e,{follows:[e]}),n=t.data?.gateway===!1;return K.jsx(F,{title:`Connect`,description:n?`This file names no gateway, so the code connects straight to the nodes.`:void 0,children:K.jsx(v,{query:t,children:t=>K.jsx(dt,{snippets:function(e,t){let n=(t.contactPoints??[]).map(e=>JSON.stringify(e)).join(`, `);return Object.entries(ot).map(([r,i])=>[r,(t.gateway&&(i!==`node`||t.gatewayHost!==`localhost`)&&h[`./code/gateway/${i}.txt`]||h[`./code/direct/${i}.txt`]||``).replace(`$FILE`,e).replace(`$HOSTS`,n).replace(`$PORT`,t.port).trimEnd()])}(`secure-connect-${D(e)}.zip`,t)})})})}function dt({snippets:e}){return K.jsxs(Q,{defaultValue:`Python`,children:[K.jsx(Q.List,{mb:`sm`,"aria-label":`Driver`,children:e.map(([e])=>K.jsx(Q.Tab,{value:e,children:e},e))}),e.map(([e,t])=>K.jsx(Q.Panel,{value:e,children:K.jsx(z,{label:`code`,code:t})},e))]})}export{ct as default};