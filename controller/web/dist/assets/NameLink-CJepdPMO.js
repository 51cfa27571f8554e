<<<<<<<< HEAD:controller/web/dist/assets/NameLink-DJIOIhVJ.js
import{Es as e,Ss as t,Y as n,kc as r}from"./index-6BIZUW7C.js";var i=r();function a({name:r,children:a}){let o=e();if(!r)return null;let s=a??n(r);return/^(tenants|system)\//.test(r)&&Object.keys(o.routesByPath).some(e=>function(e,t){let n=e.split(`/`),r=t.split(`/`).slice(1);return n.length===r.length&&r.every((e,t)=>e.startsWith(`$`)||e===n[t])}(r,e))?i.jsx(t,{to:`/${r}`,children:s}):s}export{a as t};
========
import{Es as e,Ss as t,Y as n,kc as r}from"./index-CEZV6VlF.js";var i=r();function a({name:r,children:a}){let o=e();if(!r)return null;let s=a??n(r);return/^(tenants|system)\//.test(r)&&Object.keys(o.routesByPath).some(e=>function(e,t){let n=e.split(`/`),r=t.split(`/`).slice(1);return n.length===r.length&&r.every((e,t)=>e.startsWith(`$`)||e===n[t])}(r,e))?i.jsx(t,{to:`/${r}`,children:s}):s}export{a as t};
>>>>>>>> manual:controller/web/dist/assets/NameLink-CJepdPMO.js
