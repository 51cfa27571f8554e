function e(e,t){let n=[...(e??``).matchAll(RegExp(`-----BEGIN ${t}-----([^-]+)-----END ${t}-----`,`g`))];if(n.length===0)throw Error(`the file has no PEM block “${t}”; the csm command reads other formats`);return n.map(([,e=``])=>e.replace(/\s/g,``))}function t(t){return e(t,`CERTIFICATE`).map(e=>`-----BEGIN CERTIFICATE-----
${e}
-----END CERTIFICATE-----
`).join(``)}function n(e){let t=e?.match(/-----BEGIN ((?:NEW )?CERTIFICATE REQUEST)-----[^-]+-----END \1-----/g);if(!t)throw Error(`the text has no signing request; paste it from its BEGIN line to its END line`);return`${t.join(`
`)}
`}function r(e){let t=t=>{let n=e[t+1]??0;return t+2+(n>128?n-128:0)},n=t(0),[r,i,a]=e.subarray(t(n)),o=r===2&&(i!==1||a!==0),s=e[n]===48&&(r===160||o);if(e[0]===48&&(s||e[n]===6)){let t=s?`CERTIFICATE`:`PKCS7`;return`-----BEGIN ${t}-----
${btoa(Array.from(e,e=>String.fromCharCode(e)).join(``))}
-----END ${t}-----
`}return[...new TextDecoder(e[0]===255?`utf-16le`:`utf-8`).decode(e).matchAll(/-----BEGIN (CERTIFICATE|PKCS7)-----[^-]+-----END \1-----/g)].map(([e])=>`${e}
`).join(``)}export{r as i,n,e as r,t};