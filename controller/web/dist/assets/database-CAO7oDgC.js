<<<<<<<< HEAD:controller/web/dist/assets/database-COKInrB4.js
import{Et as e}from"./index-6BIZUW7C.js";var t={name:`database`,size:24,node:[[`ellipse`,{cx:`12`,cy:`5`,rx:`9`,ry:`3`,key:`msslwz`}],[`path`,{d:`M3 5v14a9 3 0 0 0 18 0V5`,key:`aqi0yr`}],[`path`,{d:`M3 12a9 3 0 0 0 18 0`,key:`115u2b`}]]};t.node;var n=e(t);export{n as t};
========
import{Et as e}from"./index-CEZV6VlF.js";var t={name:`database`,size:24,node:[[`ellipse`,{cx:`12`,cy:`5`,rx:`9`,ry:`3`,key:`msslwz`}],[`path`,{d:`M3 5v14a9 3 0 0 0 18 0V5`,key:`aqi0yr`}],[`path`,{d:`M3 12a9 3 0 0 0 18 0`,key:`115u2b`}]]};t.node;var n=e(t);export{n as t};
>>>>>>>> manual:controller/web/dist/assets/database-CAO7oDgC.js
