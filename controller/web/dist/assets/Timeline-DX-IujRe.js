<<<<<<<< HEAD:controller/web/dist/assets/Timeline-DX-IujRe.js
import{kc as e,mt as t}from"./index-6BIZUW7C.js";var n=e();function r({label:e,children:r}){return n.jsx(`ol`,{className:t.timeline,"aria-label":e,children:r})}function i({tone:e=`idle`,children:t}){return n.jsx(`li`,{"data-tone":e,children:t})}export{i as n,r as t};
========
import{kc as e,mt as t}from"./index-CEZV6VlF.js";var n=e();function r({label:e,children:r}){return n.jsx(`ol`,{className:t.timeline,"aria-label":e,children:r})}function i({tone:e=`idle`,children:t}){return n.jsx(`li`,{"data-tone":e,children:t})}export{i as n,r as t};
>>>>>>>> manual:controller/web/dist/assets/Timeline-Bil9XUP4.js
