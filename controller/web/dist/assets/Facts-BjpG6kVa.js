<<<<<<<< HEAD:controller/web/dist/assets/Facts-BjpG6kVa.js
import{kc as e,mt as t,rl as n,ul as r}from"./index-6BIZUW7C.js";var i=r(n(),1),a=e();function o({facts:e}){return a.jsx(`dl`,{className:t.facts,children:Object.entries(e).filter(([,e])=>e||e===0).map(([e,t])=>a.jsxs(i.Fragment,{children:[a.jsx(`dt`,{children:e}),a.jsx(`dd`,{children:t})]},e))})}export{o as t};
========
import{kc as e,mt as t,rl as n,ul as r}from"./index-CEZV6VlF.js";var i=r(n(),1),a=e();function o({facts:e}){return a.jsx(`dl`,{className:t.facts,children:Object.entries(e).filter(([,e])=>e||e===0).map(([e,t])=>a.jsxs(i.Fragment,{children:[a.jsx(`dt`,{children:e}),a.jsx(`dd`,{children:t})]},e))})}export{o as t};
>>>>>>>> manual:controller/web/dist/assets/Facts-CV_G3Jdq.js
