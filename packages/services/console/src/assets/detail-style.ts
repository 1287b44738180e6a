/** The part of the style sheet for filters, and for the page of one row. */
export const detailStyle = `
.tools .filters[role="search"] { flex: 1 1 30rem; flex-wrap: wrap; align-items: end; gap: 0.3rem 0.5rem; max-width: 52rem; }
.filters + .buttons { align-self: start; margin-top: 1.2rem; }
.filters details { flex: 1 1 100%; }
.filters summary { width: fit-content; color: var(--quiet); font-size: 0.88rem; }
.filters details > div { display: flex; flex-wrap: wrap; gap: 0.3rem 0.5rem; margin-top: 0.3rem; }
.filters > input { flex: 3 1 17rem; }
.filters label { display: grid; flex: 0 1 auto; min-width: 0; font-size: 0.9rem; }
.filters label > span { color: var(--quiet); font-size: 0.8rem; }
.filters :is(input, select, button) { height: 2.25rem; }
.filters label :is(select, input:not([type])) { width: 9rem; }
.filters > a { padding: 0.4rem 0; font-size: 0.88rem; }
td > a:is(.bad, .warn):not(:hover) { text-decoration-color: transparent; }
.further { display: flex; flex-wrap: wrap; align-items: center; justify-content: space-between; gap: 0.4rem 1rem; }

.trail, .links { display: flex; flex-wrap: wrap; gap: 0 1rem; font-size: 0.88rem; overflow-wrap: anywhere; }
.trail a:first-child::before { content: "‹ " / ""; }
.detail > .heading { align-items: center; gap: 0.4rem 0.8rem; margin: 0.2rem 0 0.4rem; }
.detail h2 { font-size: 1.45rem; }
.detail > .heading .buttons { margin-left: auto; }
.detail > .heading button { min-height: 2.2rem; padding-inline: 1rem; }
.facts { display: grid; grid-template-columns: repeat(auto-fill, minmax(11.5rem, 1fr)); gap: 0.7rem 1.5rem; margin: 0.9rem 0; }
.facts dt { color: var(--quiet); font-size: 0.82rem; overflow-wrap: anywhere; }
.facts dd { margin: 0; font-size: 0.94rem; overflow-wrap: anywhere; }
.facts dd > small { display: block; }
.facts .badge { white-space: normal; }
progress { width: 6.5rem; margin-right: 0.5rem; accent-color: var(--lead); }
.detail > .part { margin-top: 1.1rem; padding-top: 0.9rem; border-top: 1px solid var(--rule); }
.part :is(h3, h4) { margin: 0 0 0.4rem; font-size: 1rem; overflow-wrap: anywhere; }
.part h4 { font-size: 0.88rem; }
.part > summary :is(h3, h4) { display: inline; }
.part[open] > summary { margin-bottom: 0.4rem; }
.part pre { max-height: 32rem; color: var(--ink); }
.part pre.bad { box-shadow: inset 3px 0 var(--bad); }
.part pre.warn { box-shadow: inset 3px 0 var(--warn); }
.part .buttons, .inside > .part { margin-top: 0.5rem; }
.tree { margin: 0; padding: 0; font-size: 0.92rem; list-style: none; overflow-wrap: anywhere; }
.tree .tree { margin-left: 0.8rem; padding-left: 0.6rem; border-left: 1px solid var(--edge); }
.tree div { padding: 0.25rem 0.5rem; border-radius: 8px; }
.tree div > span, .what > span { margin-right: 0.3rem; }
.tree [aria-current] { background: color-mix(in srgb, var(--lead) 10%, transparent); }
.timeline ol { margin: 0; padding: 0; list-style: none; }
.timeline li + li { border-top: 1px solid var(--rule); }
.span { position: relative; display: grid; grid-template-columns: minmax(0, 2fr) minmax(0, 3fr) 6rem; align-items: center; gap: 0.2rem 1rem; padding: 0.42rem 0 0.42rem 1.1rem; font-size: 0.92rem; }
summary.span::before { content: "▸" / ""; position: absolute; top: 0.42rem; left: 0; color: var(--quiet); }
[open] > summary.span::before { content: "▾" / ""; }
summary.span:hover { background: color-mix(in srgb, var(--lead) 6%, transparent); }
.what { overflow-wrap: anywhere; }
.span svg { width: 100%; height: 0.7rem; border-radius: 3px; background: var(--desk); fill: currentcolor; }
.span rect { fill: currentcolor; }
.span rect:is(.going, .quiet) { opacity: 0.55; }
.took { color: var(--quiet); font-variant-numeric: tabular-nums; text-align: right; white-space: nowrap; }
.axis { padding-block: 0; color: var(--quiet); font-size: 0.8rem; }
.axis > :last-child { display: flex; justify-content: space-between; gap: 1rem; }
.inside { padding: 0 0 0.7rem 1.1rem; }
@media (max-width: 52rem) {
  .filters > input { flex-basis: 100%; }
  .filters + .buttons { margin-top: 0; }
  .filters label { flex: 1 1 6rem; }
  .filters details label { flex-basis: 100%; }
  .filters label :is(select, input, input:not([type])) { width: 100%; }
  .facts { grid-template-columns: repeat(2, minmax(0, 1fr)); gap: 0.6rem 0.8rem; }
  .detail > .heading .buttons { width: 100%; }
  .span { grid-template-columns: minmax(0, 1fr) 5.5rem; }
  .what, .axis > * { grid-column: 1 / -1; }
  .tree .tree { margin-left: 0.4rem; padding-left: 0.2rem; }
  .inside { padding-left: 0; }
}
`;
