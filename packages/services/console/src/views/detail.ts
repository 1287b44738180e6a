import { mayUse } from "../access.ts";
import type { Target } from "../actions/forms.ts";
import { linkTo } from "../address.ts";
import type { Detail, Fact, Offer, Section, Span, Table, TreeNode } from "../detail.ts";
import { clockText, numberText, shortened, spanText } from "../format.ts";
import { type Html, html } from "../html.ts";
import type { Cell, Panel } from "../panel.ts";
import { isNumber, renderCell } from "./cells.ts";
import { renderButton, renderFailure, renderLinks } from "./list.ts";
import { formFields, type Visit } from "./visit.ts";

/** What every part of one page needs. */
interface Scope {
  readonly visit: Visit;
  readonly panel: Panel;
  readonly revision: number | undefined;
}

const textMax = 100_000;
const sentenceMax = 2_000;

/** `detail` is the message of an error if the panel did not answer, and undefined if it has no such row. */
export function renderDetail(visit: Visit, panel: Panel, detail: Detail | string | undefined): Html {
  const { item, within } = visit.place;
  const name = panel.nameOf?.(item) ?? item;
  const shown: Detail = typeof detail === "object" ? detail : { title: name, actions: [] };
  const { title, state, summary, warning, revision, facts = [], sections = [] } = shown;
  const { links = [{ text: panel.title, link: { panel: panel.title, within } }] } = shown;
  const forRows = panel.actions?.filter(({ on = "rows" }) => on === "rows" || on === "row");
  const scope = { visit, panel, revision };
  return html`<article class="card detail" data-live>
<nav class="trail" aria-label="Lists" data-key="trail">${renderLinks(links)}</nav>
<div class="heading" data-key="heading"><h2>${shortened(title, 300)}</h2>${state && renderCell({ as: "badge", ...state }, visit.now)}
${renderOffers(scope, shown.actions ?? forRows?.map(({ label }) => label))}</div>
${typeof detail === "string" && renderFailure(detail)}
${detail === undefined && html`<p class="empty" data-key="empty">This does not exist, or is no longer kept.</p>`}
${warning && html`<p class="warning" data-key="warning">${shortened(warning, sentenceMax)}</p>`}
${summary && html`<p class="about" data-key="summary">${shortened(summary, sentenceMax)}</p>`}
${renderFacts(facts, visit.now)}${renderSections(scope, sections, false)}</article>`;
}

function renderOffers({ visit, panel, revision }: Scope, offers: readonly Offer[] = []): Html | undefined {
  const { item } = visit.place;
  const targetOf = (id: string): Target => (revision === undefined ? [id] : [id, revision]);
  const buttons = offers.flatMap((offer) => {
    const { label, ids, button } = typeof offer === "string" ? { label: offer, ids: [item] } : offer;
    const action = panel.actions?.find((one) => one.label === label && mayUse(visit.rights, label));
    return action ? [renderButton(button ? { ...action, button } : action, ids.map(targetOf))] : [];
  });
  if (buttons.length === 0) return undefined;
  // With its key, a form whose buttons change is replaced. So no button gets another meaning while it has the focus.
  return html`<form method="post" action="${linkTo({ ...visit.place, done: "" })}" class="buttons" data-key="${JSON.stringify(offers)}">${formFields(visit)}${buttons}</form>`;
}

const renderCells = (cells: readonly Cell[], now: number): Html[] =>
  cells.map((cell) => html`<span>${renderCell(cell, now)}</span> `);

function renderFacts(facts: readonly Fact[], now: number): Html | undefined {
  const all = facts.flatMap(({ label, value, progress }) => {
    const cells: readonly Cell[] = value === undefined ? [] : [value].flat();
    if (cells.length === 0) return [];
    const [first] = cells;
    const exact =
      typeof first === "object" &&
      first !== null &&
      "at" in first &&
      html`<small>${clockText(first.at)}</small>`;
    const bar =
      progress !== undefined && html`<progress value="${progress}" aria-label="${label}"></progress>`;
    return html`<div data-key="${label}"><dt>${label}</dt><dd>${bar}${renderCells(cells, now)}${exact}</dd></div>`;
  });
  return all.length > 0 ? html`<dl class="facts" data-key="facts">${all}</dl>` : undefined;
}

function renderSections(scope: Scope, sections: readonly Section[], isInner: boolean): Html[] {
  const { now } = scope.visit;
  return sections.map((section) => {
    const { title, isFolded, summary, tone, facts = [], text, table, tree, timeline, links } = section;
    const name = shortened(title ?? "", 300);
    const heading = name && (isInner ? html`<h4>${name}</h4>` : html`<h3>${name}</h3>`);
    const content = [
      summary && html`<p class="${tone ?? "about"}">${shortened(summary, sentenceMax)}</p>`,
      renderFacts(facts, now),
      text !== undefined && renderText(text, tone),
      table && renderTable(table, name, now),
      tree && renderTree(tree, now),
      timeline && renderTimeline(scope, timeline),
      links?.[0] && html`<p class="links">${renderLinks(links)}</p>`,
      renderOffers(scope, section.actions),
    ];
    return isFolded
      ? html`<details class="part" data-key="part ${name}"><summary>${heading}</summary>${content}</details>`
      : html`<section class="part"${name && html` data-key="part ${name}"`}>${heading}${content}</section>`;
  });
}

function renderText(text: string, tone: Section["tone"]): Html {
  const rest = text.length - textMax;
  // The parser drops a line break directly after the tag.
  return html`<pre tabindex="0"${tone && html` class="${tone}"`}>\n${shortened(text, textMax)}</pre>${rest > 0 && html`<p class="about">${numberText(rest)} more characters are not shown.</p>`}`;
}

function renderTable({ columns, rows }: Table, name: string, now: number): Html {
  const kinds = columns.map((_, i) => i > 0 && rows.some((row) => isNumber(row[i])) && html` class="number"`);
  const body = rows.map((row) => {
    const cells = columns.map((column, i) =>
      i === 0
        ? html`<th scope="row">${renderCell(row[i], now)}</th>`
        : html`<td data-label="${column}"${kinds[i]}>${renderCell(row[i], now)}</td>`,
    );
    return html`<tr>${cells}</tr>`;
  });
  const head = columns.map((column, i) => html`<th scope="col"${kinds[i]}>${column}</th>`);
  return html`<div class="scroll"><table aria-label="${name}"><thead><tr>${head}</tr></thead><tbody>${body}</tbody></table></div>`;
}

function renderTree(nodes: readonly TreeNode[], now: number): Html {
  const items = nodes.map(
    ({ cells, isCurrent, children = [] }) =>
      html`<li><div${isCurrent && html` aria-current="true"`}>${renderCells(cells, now)}</div>${children.length > 0 && renderTree(children, now)}</li>`,
  );
  return html`<ul class="tree">${items}</ul>`;
}

function renderTimeline(scope: Scope, spans: readonly Span[]): Html {
  const { now } = scope.visit;
  const times = spans.flatMap(({ from, to = now }) => (from === undefined ? [] : [from, to]));
  const start = times.reduce((a, b) => Math.min(a, b), Number.POSITIVE_INFINITY);
  const end = times.reduce((a, b) => Math.max(a, b), start + 1);
  const percent = (ms: number): number => Math.round((990 * ms) / (end - start)) / 10;
  const lines = spans.map(({ id, cells, from, to, tone = "lead", sections = [], isOpen, actions }) => {
    const ms = from === undefined ? undefined : Math.max(0, (to ?? now) - from);
    // The content security policy forbids style attributes, so the bar is a drawing. The shortest bar is 1 % wide.
    const bar =
      ms !== undefined &&
      html`<rect class="${tone}${to === undefined && " going"}" x="${percent(from! - start)}%" width="${percent(ms) + 1}%" height="100%" rx="3"><title>${clockText(from!)}</title></rect>`;
    const line = html`<span class="what">${renderCells(cells, now)}</span><svg aria-hidden="true">${bar}</svg><span class="took">${ms !== undefined && spanText(ms)}</span>`;
    const offers = renderOffers(scope, actions);
    const content =
      sections.length > 0 || offers
        ? html`<details${isOpen && html` open`}><summary class="span">${line}</summary><div class="inside">${renderSections(scope, sections, true)}${offers}</div></details>`
        : html`<div class="span">${line}</div>`;
    return html`<li data-key="${JSON.stringify(id)}">${content}</li>`;
  });
  const axis =
    times.length > 0 &&
    html`<div class="span axis"><span></span><span><span>${clockText(start)}</span><span>+ ${spanText(end - start)}</span></span></div>`;
  return html`<div class="timeline">${axis}<ol>${lines}</ol></div>`;
}
