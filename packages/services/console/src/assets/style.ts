/** The console's style sheet. */
export const style = `
:root {
  color-scheme: light dark;
  --desk: light-dark(#f4f3f0, #101217);
  --paper: light-dark(#ffffff, #191c23);
  --ink: light-dark(#1f2229, #e8e7e3);
  --quiet: light-dark(#62666f, #9ca0ab);
  --rule: light-dark(#e0ddd6, #2c303b);
  --edge: light-dark(#cfcbc2, #3d4250);
  --lead: light-dark(#1c69aa, #6db6f2);
  --on-lead: light-dark(#ffffff, #0c1520);
  --good: light-dark(#277246, #74d39b);
  --warn: light-dark(#855d00, #f0c060);
  --bad: light-dark(#b23a1e, #ff9a7a);
  --shadow: 0 8px 30px light-dark(#1f222926, #00000099);
  --fixed: ui-monospace, "SF Mono", Menlo, Consolas, monospace;
  font: 16px / 1.5 ui-sans-serif, system-ui, "Segoe UI", sans-serif;
  scrollbar-gutter: stable;
  scroll-padding-bottom: 5rem;
}
* { box-sizing: border-box; }
body { max-width: 84rem; margin: 0 auto; padding: clamp(1rem, 2.5vw, 2rem) clamp(0.7rem, 3vw, 2.5rem) 6rem; background: var(--desk); color: var(--ink); }

/* Text */
h1 { margin: 0; font-size: 1.5rem; line-height: 1.2; letter-spacing: -0.02em; overflow-wrap: anywhere; }
h2 { margin: 0; font-size: 1.15rem; letter-spacing: -0.01em; overflow-wrap: anywhere; }
h2 .quiet { font-weight: 400; }
p { margin: 0.4rem 0; overflow-wrap: anywhere; }
a { color: inherit; text-decoration-color: var(--edge); text-underline-offset: 0.2em; }
a:hover { color: var(--lead); text-decoration-color: currentcolor; }
small { color: var(--quiet); font-size: 0.82rem; font-weight: 400; }
.quiet, .none, .about { color: var(--quiet); }
.none { font-style: italic; white-space: nowrap; }
.about { font-size: 0.9rem; }
.good { color: var(--good); }
.warn { color: var(--warn); }
.bad { color: var(--bad); }
.lead { color: var(--lead); }
.code { font: 0.82rem / 1.5 var(--fixed); }
.badge { padding: 0.05rem 0.55rem 0.1rem; border: 1px solid var(--edge); border-radius: 99px; font-size: 0.82rem; white-space: nowrap; }
.badge:is(.good, .warn, .bad) { border-color: currentcolor; }
.badge.lead { background: var(--lead); border-color: var(--lead); color: var(--on-lead); }
.unseen, .skip:not(:focus), thead label span { position: absolute; width: 1px; height: 1px; overflow: hidden; clip-path: inset(50%); white-space: nowrap; }
.skip:focus { position: absolute; padding: 0.4rem 0.8rem; background: var(--paper); }
:focus-visible { outline: 2px solid var(--lead); outline-offset: 2px; }
main:focus-visible { outline: none; }

/* Frame */
.top { display: flex; align-items: center; gap: 0.6rem; }
.who { margin-left: auto; color: var(--quiet); font-size: 0.88rem; }
#live { min-height: 1.9rem; }
#live button { display: block; border-color: transparent; background: none; color: var(--quiet); }
#live button:hover { border-color: var(--edge); }
#live button::before { content: ""; display: inline-block; width: 0.5rem; height: 0.5rem; margin-right: 0.45rem; border-radius: 50%; background: var(--good); }
#live button.held::before, #live button.paused::before { background: var(--warn); }
#live button.silent::before { background: var(--bad); }
.menu { display: flex; flex-wrap: wrap; gap: 0.15rem; margin: 0.9rem 0 1rem; }
.menu a { padding: 0.3rem 0.68rem; border-radius: 99px; color: var(--quiet); font-size: 0.94rem; text-decoration: none; }
.menu a:hover { color: var(--ink); background: var(--rule); }
.menu a[aria-current] { background: var(--lead); color: var(--on-lead); }
.card { min-width: 0; padding: 1.1rem 1.3rem 1.2rem; background: var(--paper); border: 1px solid var(--rule); border-radius: 14px; }
.top + main, header:not(:has(.menu)) { margin-bottom: 1rem; }
footer { margin-top: 1.5rem; font-size: 0.88rem; text-align: center; }
footer a { color: var(--quiet); }
main.silent { filter: grayscale(1); }

/* Controls */
button, .button, input, select, textarea { font: inherit; color: inherit; border: 1px solid var(--edge); border-radius: 8px; }
button, .button { padding: 0.22rem 0.7rem 0.26rem; background: var(--paper); font-size: 0.86rem; white-space: nowrap; text-decoration: none; cursor: pointer; }
button:hover, .button:hover { border-color: var(--lead); color: var(--lead); }
button.risky:hover { border-color: var(--bad); color: var(--bad); }
button.main, button.danger, .problems button:not(.risky) { background: var(--lead); border-color: var(--lead); color: var(--on-lead); }
button.danger { background: var(--bad); border-color: var(--bad); }
input, select, textarea { padding: 0.3rem 0.65rem; background: var(--desk); }
input::placeholder { color: var(--quiet); }
input[type="checkbox"] { width: 1.05rem; height: 1.05rem; margin: 0; vertical-align: -0.15em; accent-color: var(--lead); }
.buttons { display: flex; flex-wrap: wrap; gap: 0.4rem; }
.busy, .busy button { cursor: progress; }

/* The first page */
.health { display: grid; grid-template-columns: minmax(0, 1fr) auto; gap: 0.5rem 2.5rem; padding: 1.4rem 1.6rem; }
.health h2 { font-size: 1.6rem; line-height: 1.25; letter-spacing: -0.02em; }
.health .about { font-size: 1rem; }
.problems { margin: 0.9rem 0 0; padding: 0; list-style: none; }
.problems li { display: flex; align-items: center; gap: 0.7rem; min-height: 3.1rem; padding: 0.5rem 0; border-top: 1px solid var(--rule); }
.problems li::before { content: ""; flex: none; width: 0.6rem; height: 0.6rem; border-radius: 50%; background: var(--bad); }
.problems li.minor::before { background: none; border: 2px solid var(--warn); }
.problems li > a { flex: 1; min-width: 0; overflow-wrap: anywhere; }
.picture { align-self: start; width: 19rem; max-width: 100%; text-decoration: none; }
.picture svg { display: block; }
.picture line { stroke: var(--edge); stroke-width: 1.5; }
.picture line.spare { stroke-dasharray: 5 4; }
.picture line.away { stroke: var(--bad); stroke-dasharray: 2 5; }
.picture circle { fill: var(--paper); stroke: var(--quiet); stroke-width: 1.5; }
.picture text { fill: var(--ink); font-size: 13px; font-weight: 600; text-anchor: middle; }
.picture text.long { font-size: 9.5px; }
.picture text.role { fill: var(--quiet); font-size: 9.5px; font-weight: 400; }
.picture text.more { text-anchor: end; }
.picture .leader circle { fill: var(--lead); stroke: var(--lead); }
.picture .leader text { fill: var(--on-lead); }
.picture .spare circle { stroke: var(--edge); }
.picture .away circle { stroke: var(--bad); stroke-dasharray: 2 4; }
.picture .away text { fill: var(--bad); }
.figures { display: grid; grid-template-columns: repeat(auto-fill, minmax(max(9.5rem, 23%), 1fr)); gap: 0.8rem; margin-top: 0.8rem; }
.figure { display: grid; grid-template-columns: auto minmax(0, 1fr); gap: 0 1rem; align-items: end; padding: 0.85rem 1.1rem; text-decoration: none; }
.figure:hover { border-color: var(--lead); }
.figure > span:first-child { grid-column: 1 / -1; color: var(--quiet); font-size: 0.88rem; }
.figure strong { font-size: 1.7rem; line-height: 1.3; letter-spacing: -0.02em; font-variant-numeric: tabular-nums; }
.figure .none { font-size: 1.1rem; font-weight: 400; }
.trend { position: relative; height: 2rem; }
.trend svg { width: 100%; height: 100%; overflow: visible; fill: none; stroke: var(--lead); stroke-width: 1.5; stroke-linejoin: round; }
.bad .trend svg { stroke: var(--bad); }
.trend small { position: absolute; right: 0; bottom: 2.2rem; white-space: nowrap; }

/* Lists */
.heading { display: flex; flex-wrap: wrap; align-items: baseline; gap: 0 0.9rem; }
.heading a { font-size: 0.88rem; }
.tabs { display: flex; flex-wrap: wrap; gap: 0 1.4rem; margin-top: 0.3rem; border-bottom: 1px solid var(--rule); }
.tabs a { margin-bottom: -1px; padding: 0.45rem 0; border-bottom: 2px solid transparent; color: var(--quiet); font-size: 0.94rem; text-decoration: none; }
.tabs a:hover { color: var(--ink); }
.tabs a[aria-current] { border-color: var(--lead); color: var(--ink); }
.count { padding: 0.05rem 0.45rem; border-radius: 99px; background: var(--desk); font-size: 0.8rem; font-variant-numeric: tabular-nums; }
.tools { display: flex; flex-wrap: wrap; gap: 0.5rem; margin: 0.8rem 0 0.5rem; }
.tools:empty { display: none; }
.tools [role="search"] { display: flex; flex: 1 1 15rem; gap: 0.4rem; max-width: 25rem; }
.tools input { flex: 1; min-width: 0; }
.tools .buttons { margin-left: auto; }
.tools .buttons button { min-height: 2.2rem; }
.warning { padding: 0.4rem 0.8rem; border-left: 3px solid var(--warn); background: var(--desk); font-size: 0.94rem; }
.empty { margin: 0; padding: 2.5rem 0; text-align: center; }
.empty:not(.bad) { color: var(--quiet); }
.scroll { position: relative; margin-inline: -0.6rem; overflow-x: auto; }
table { width: 100%; border-collapse: collapse; font-size: 0.92rem; font-variant-numeric: tabular-nums; }
th, td { padding: 0.42rem 0.6rem; border-bottom: 1px solid var(--rule); text-align: left; vertical-align: baseline; }
thead th { color: var(--quiet); font-size: 0.82rem; font-weight: 400; white-space: nowrap; }
tbody th { font-weight: 600; }
tbody :is(th, td) { max-width: 28rem; overflow-wrap: break-word; }
tbody tr:last-child > *, tr:has(details[open]) > * { border-bottom: 0; }
tr.more { display: none; }
tr:has(details[open]) + .more { display: table-row; }
.more td { max-width: none; padding-top: 0; }
tbody tr:not(.more):hover, tbody tr:has(:checked) { background: color-mix(in srgb, var(--lead) 6%, transparent); }
tr.problem > :first-child { box-shadow: inset 3px 0 var(--bad); }
time, .number { white-space: nowrap; }
.number { text-align: right; }
.number + :not(.number) { padding-left: 1.5rem; }
.pick { width: 2rem; padding-right: 0; }
.acts { width: 1%; text-align: right; white-space: nowrap; }
li .acts { width: auto; }
td.acts { max-width: none; }
.acts button + button { margin-left: 0.3rem; }
.gone { color: var(--quiet); text-decoration: line-through; }
.gone * { color: inherit; }
.gone button, .problems .gone button:not(.risky) { border-color: transparent; background: none; color: var(--quiet); cursor: default; }
summary { cursor: pointer; }
td > details > summary { width: clamp(10rem, 20vw, 22rem); min-width: 100%; overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
summary::marker { color: var(--quiet); font-size: 0.8em; }
pre { width: 0; min-width: 100%; max-height: 24rem; margin: 0 0 0.2rem; padding: 0.6rem 0.8rem; overflow: auto; border-radius: 8px; background: var(--desk); font: 0.82rem / 1.5 var(--fixed); white-space: pre-wrap; overflow-wrap: anywhere; }
.pager { display: flex; flex-wrap: wrap; justify-content: end; gap: 0.4rem 1.2rem; margin-top: 0.7rem; font-size: 0.92rem; }

/* What floats above the page, so that it moves no row */
.selection, #notices { position: fixed; z-index: 1; inset: auto 0 1rem; width: fit-content; max-width: min(44rem, 100vw - 1.4rem); margin-inline: auto; }
.selection { display: none; flex-wrap: wrap; align-items: center; gap: 0.4rem; padding: 0.6rem 0.9rem; background: var(--paper); border: 1px solid var(--lead); border-radius: 12px; box-shadow: var(--shadow); }
form:has(tbody :checked) .selection { display: flex; }
#selected { margin-right: 0.5rem; font-size: 0.92rem; font-weight: 600; }
body:has(tbody :checked) #notices { bottom: 5rem; }
.notice { display: flex; align-items: baseline; justify-content: space-between; gap: 1rem; margin: 0.4rem 0 0; padding: 0.6rem 0.9rem; background: var(--paper); border: 1px solid var(--edge); border-left: 4px solid var(--good); border-radius: 10px; box-shadow: var(--shadow); }
.notice.failed { border-left-color: var(--bad); }
.notice.running { border-left-color: var(--warn); }
dialog { width: min(34rem, 100vw - 1.4rem); max-width: none; padding: 0; border: 0; border-radius: 14px; background: none; color: inherit; box-shadow: var(--shadow); }
dialog::backdrop { background: #10121799; }
.question { max-width: 34rem; margin-inline: auto; }
.question ul { margin: 0.6rem 0; padding: 0.5rem 0.8rem; border-radius: 8px; background: var(--desk); font-size: 0.92rem; list-style: none; overflow-wrap: anywhere; }
.question label { display: block; margin: 0.8rem 0 0.25rem; font-size: 0.92rem; font-weight: 600; }
.question :is(input, textarea) { width: 100%; }
.question textarea { font-family: var(--fixed); resize: vertical; }
.question .buttons { justify-content: end; margin-top: 1.1rem; }
.question .buttons > * { padding: 0.4rem 1rem; font-size: 0.94rem; }

/* On a narrow screen, each row is a block with its labels. */
@media (max-width: 52rem) {
  .card, .health { padding: 0.9rem; }
  :root { scrollbar-gutter: auto; }
  .menu a { padding: 0.4rem 0.55rem; font-size: 0.88rem; }
  .health { grid-template-columns: minmax(0, 1fr); }
  .health h2 { font-size: 1.3rem; }
  .picture { justify-self: center; }
  .figure { grid-template-columns: minmax(0, 1fr); }
  .trend { height: 1.2rem; }
  .trend small { bottom: 1.4rem; }
  .tabs { gap: 0 1rem; }
  #selected { width: 100%; }
  body:has(tbody :checked) #notices { bottom: 7rem; }
  .tools [role="search"] { max-width: none; }
  .scroll { margin: 0; overflow: visible; }
  table, thead, tbody { display: block; }
  thead th { position: absolute; width: 1px; height: 1px; padding: 0; overflow: hidden; clip-path: inset(50%); }
  thead label span { position: static; margin-left: 0.6rem; clip-path: none; color: var(--quiet); }
  tr { display: flex; flex-wrap: wrap; gap: 0.1rem 0; }
  tbody tr { padding: 0.7rem 0; border-top: 1px solid var(--rule); }
  tbody tr:not(.more):hover { background: none; }
  tr:has(details[open]) + .more { display: block; padding-top: 0; border: 0; }
  .more td { display: block; }
  th, td { padding: 0; border: 0; }
  thead .pick { width: auto; padding: 0.3rem 0; }
  tbody :is(th, td) { max-width: none; overflow-wrap: anywhere; }
  tbody th { flex: 1 1 calc(100% - 2rem); font-size: 1rem; }
  td[data-label], .number + td:not(.number) { display: grid; grid-template-columns: 6.5rem minmax(0, 1fr); justify-items: start; align-items: baseline; width: 100%; padding: 0; text-align: left; }
  td[data-label]::before { content: attr(data-label); color: var(--quiet); font-size: 0.82rem; }
  tr:has(.number + .number + .number) td.number { grid-template-columns: none; width: 33%; margin-top: 0.2rem; }
  td[data-label]:empty { display: none; }
  td[data-label] > small { grid-column: 2; }
  td > details { width: 100%; }
  td > details > summary { width: auto; }
  tr.problem > :first-child { box-shadow: none; }
  tr.problem th { color: var(--bad); }
  td.acts, .number + td.acts { display: flex; flex-wrap: wrap; gap: 0.4rem; width: 100%; }
  td.acts button { margin: 0.4rem 0 0; }
  button, .button { padding: 0.4rem 0.8rem; }
  input[type="checkbox"] { width: 1.3rem; height: 1.3rem; vertical-align: -0.3em; }
}
@media (forced-colors: active) {
  .menu a[aria-current], .tabs a[aria-current] { text-decoration: underline; }
}
`;
