"""The style sheet of a transcript. Each page has it inside, so that a page still reads well when it is sent alone."""

STYLE = """
:root{color-scheme:light dark;--text:light-dark(#1b1f27,#e6e9ef);--quiet:light-dark(#565e6c,#a6adbb);
--rule:light-dark(#d9dde5,#3a404c);--shade:light-dark(#f2f4f8,#242933);--link:light-dark(#1a56c4,#8fb6ff)}
*{box-sizing:border-box}
body{margin:0;font:16px/1.45 system-ui,sans-serif;color:var(--text);background:light-dark(#fff,#171a21)}
main{max-width:50rem;margin:auto;padding:1rem;overflow-wrap:anywhere}
a{color:var(--link)}
small,.quiet{color:var(--quiet);font-size:.85rem}
h1{font-size:1.6rem;line-height:1.2;margin:.6rem 0}
h2{font-size:1.1rem;margin:1.6rem 0 .4rem;break-after:avoid}
h2.day{display:flex;gap:.75rem;align-items:center;font-size:.9rem;color:var(--quiet);white-space:nowrap}
h2.day::after{content:"";flex:1;border-top:1px solid var(--rule)}
.links{display:flex;flex-wrap:wrap;gap:0 1.25rem;margin:.5rem 0}
.links a,.pages a{display:inline-block;padding:.2rem 0}
.about{margin:1rem 0;padding:.75rem 1rem;border-radius:8px;background:var(--shade);font-size:.9rem}
.about dl{display:grid;grid-template-columns:fit-content(40%) 1fr;gap:.15rem 1rem;margin:0}
.about dt{color:var(--quiet);overflow-wrap:normal}
.about dd{margin:0}
.about p{margin:.5rem 0 0}
.rooms{list-style:none;margin:0;padding:0}
.rooms>li{padding:.4rem 0;border-bottom:1px solid var(--rule)}
.rooms small{display:block}
.note{padding:.5rem 1rem;border:1px solid var(--rule);border-radius:8px}
.note h2{margin:.2rem 0;font-size:.9rem;color:var(--quiet)}
.pages{display:flex;flex-wrap:wrap;gap:0 1rem;font-size:.85rem}
article{margin:.7rem 0}
article>header{display:flex;flex-wrap:wrap;gap:0 .5rem;align-items:baseline;break-after:avoid}
.tag{padding:0 .35rem;border:1px solid var(--rule);border-radius:4px;font-size:.75rem;color:var(--quiet)}
.line{margin:.7rem 0;color:var(--quiet);font-size:.85rem}
.replies{margin-inline-start:.5rem;padding-inline-start:1rem;border-inline-start:2px solid var(--rule)}
.text p{margin:.1rem 0;white-space:pre-wrap}
.heading{font-weight:700}.size-1{font-size:1.3rem}.size-2{font-size:1.15rem}
.text ul,.text ol{list-style:none;margin:.1rem 0;padding:0}
.text li{display:flex;gap:.5rem}
.text li>div{min-width:0}
.marker{flex:none;min-width:1rem;margin-top:.1rem;text-align:end}
blockquote,.preview{margin:.3rem 0;padding-inline-start:.75rem;border-inline-start:3px solid var(--rule)}
code{padding:.1em .25em;border-radius:4px;background:var(--shade);font:.875em ui-monospace,monospace}
pre{margin:.3rem 0;padding:.5rem .75rem;border-radius:6px;background:var(--shade);white-space:pre-wrap;tab-size:4}
pre code{padding:0}
hr{border:0;border-top:1px solid var(--rule)}
.table{margin:.3rem 0;overflow-x:auto;overflow-wrap:normal}
table{border-collapse:collapse}
th,td{padding:.2rem .6rem;border:1px solid var(--rule);text-align:start;vertical-align:top}
.center{text-align:center}.end{text-align:end}
.mention{color:var(--link);font-weight:600}
.emoji{height:1.3em;max-width:4em;vertical-align:text-bottom}
figure{margin:.3rem 0}
figure img{display:block;max-width:100%;max-height:22rem;border:1px solid var(--rule);border-radius:6px}
.chips{display:flex;flex-wrap:wrap;gap:.3rem;margin:.3rem 0;font-size:.85rem}
.chips>span{padding:.05rem .5rem;border-radius:.75rem;background:var(--shade)}
.poll{max-width:28rem;margin:.3rem 0;padding:.5rem .75rem;border:1px solid var(--rule);border-radius:8px}
.poll p{margin:.3rem 0 0;display:flex;justify-content:space-between;gap:1rem}
.poll p b{flex:none}
.bar{height:0;border-top:5px solid var(--link);border-radius:3px}
@media print{
:root{color-scheme:light}body{font-size:10.5pt}main{max-width:none;padding:0}.links{display:none}
figure,.poll,.chips,tr{break-inside:avoid}a{color:inherit}pre,.about{border:1px solid var(--rule)}
.table{overflow:visible;overflow-wrap:anywhere}
}
@page{margin:16mm;@bottom-center{content:counter(page)}}
""".replace("\n", "")
