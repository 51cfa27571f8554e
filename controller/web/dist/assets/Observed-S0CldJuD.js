<<<<<<<< HEAD:controller/web/dist/assets/Observed-S0CldJuD.js
import{g as e,kc as t,ut as n}from"./index-6BIZUW7C.js";var r={cells:`_cells_1j0ta_1`,cell:`_cell_1j0ta_1`,bars:`_bars_1j0ta_25`,bar:`_bar_1j0ta_25`},i=t();function a({source:t,observeTime:r}){return t?i.jsxs(n,{children:[`Source: `,t,r&&i.jsxs(i.Fragment,{children:[`, `,i.jsx(e,{value:r})]})]}):null}export{r as n,a as t};
========
import{g as e,kc as t,ut as n}from"./index-CEZV6VlF.js";var r={cells:`_cells_1j0ta_1`,cell:`_cell_1j0ta_1`,bars:`_bars_1j0ta_25`,bar:`_bar_1j0ta_25`},i=t();function a({source:t,observeTime:r}){return t?i.jsxs(n,{children:[`Source: `,t,r&&i.jsxs(i.Fragment,{children:[`, `,i.jsx(e,{value:r})]})]}):null}export{r as n,a as t};
>>>>>>>> manual:controller/web/dist/assets/Observed-DTXSnUKh.js
