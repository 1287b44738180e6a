/** The part of the style sheet for charts. */
export const chartStyle = `
.charts { display: grid; grid-template-columns: repeat(auto-fill, minmax(min(100%, 26rem), 1fr)); gap: 1.4rem 2.5rem; margin: 1rem 0 1.5rem; }
.chart { display: grid; grid-template-rows: 1fr auto; min-width: 0; margin: 0; }
.chart h3 { margin: 0; font-size: 1rem; }
.chart .about { margin: 0; }
.key { margin-left: 0.5rem; white-space: nowrap; }
.key::before { content: ""; display: inline-block; width: 1rem; margin-right: 0.3rem; border-top: 2px solid; vertical-align: middle; }
.key.warn::before { border-top-style: dotted; }
.chart > svg { width: calc(100% - 4rem); height: 9rem; margin: 3.1rem 0.8rem 2rem 3.2rem; font-size: 11px; font-variant-numeric: tabular-nums; outline: none; }
.chart svg { overflow: visible; }
.chart line { stroke: var(--rule); }
.chart text { fill: var(--quiet); }
.chart .value { text-anchor: end; }
.chart .time { text-anchor: middle; }
.chart path { fill: none; stroke: currentcolor; stroke-width: 1.8; stroke-linecap: round; stroke-linejoin: round; vector-effect: non-scaling-stroke; }
.chart path.warn { stroke-dasharray: 1 3; }
.chart path.missed { fill: var(--quiet); fill-opacity: 0.2; stroke: none; }
.chart path.part { fill-opacity: 0.1; }
.points { cursor: crosshair; }
.points rect { fill: transparent; }
.points text { display: none; font-size: 12px; transform: translateX(-3.2rem); pointer-events: none; }
.points text + text { fill: var(--ink); }
.points g:hover rect { fill: var(--ink); fill-opacity: 0.25; }
.points g:hover text, .points:not(:hover) g:last-child text { display: block; }
`;
