import { mayUse } from "../access.ts";
import { encodeButton, encodeTarget, type Target } from "../actions/forms.ts";
import { isNarrowed, linkTo, nextPlace, type Place, previousPlace } from "../address.ts";
import { numberText, shortened } from "../format.ts";
import { Html, html } from "../html.ts";
import type { Action, Cell, Link, Page, Panel, Row } from "../panel.ts";
import { cellText, isNumber, renderCell } from "./cells.ts";
import { renderSearch, type ShownFilter } from "./filters.ts";
import { sectionOf } from "./frame.ts";
import { formFields, type Visit } from "./visit.ts";

export interface Tab {
  readonly panel: Panel;
  /** Null: no answer. Undefined: the panel does not count. */
  readonly count: number | null | undefined;
}

/** A page of a built-in panel that draws something itself, such as charts. The drawing is shown above the rows. */
export interface DrawnPage extends Page {
  readonly drawing: Html;
}

interface List {
  readonly panel: Panel;
  /** The message of an error if the panel did not answer. */
  readonly page: Page | string;
  readonly tabs: readonly Tab[];
  readonly filters: readonly ShownFilter[];
}

const detailsMax = 10_000;

/** A button that acts on its own rows. `name` tells screen readers which row it is. */
export function renderButton(action: Action, targets: readonly Target[], name?: string): Html {
  const text = action.button ?? action.label;
  const label = name !== undefined && html` aria-label="${text} ${name}"`;
  return html`<button name="button" value="${encodeButton(action.label, targets)}"${riskOf(action)}${label}>${text}</button>`;
}

const riskOf = ({ asksFirst }: Action): Html | undefined => (asksFirst ? html` class="risky"` : undefined);

export const renderLinks = (links: NonNullable<Page["links"]>): Html[] =>
  links.map(({ text, link }) => html`<a class="quiet" href="${linkTo(link)}">${shortened(text, 100)}</a>`);

export const renderFailure = (message: string): Html =>
  html`<p class="empty bad" data-failure><strong>No answer.</strong> ${message}</p>`;

export function renderList(visit: Visit, { panel, page, tabs, filters }: List): Html {
  const { within } = visit.place;
  const actions = (panel.actions ?? []).filter(({ label }) => mayUse(visit.rights, label));
  const heading = tabs.length > 0 ? sectionOf(panel) : panel.title;
  const scope = within !== "" && html` <span class="quiet">in</span> ${shortened(within, 200)}`;
  const showAll =
    within !== "" && !panel.isHidden ? [{ text: "Show all", link: { panel: panel.title } }] : [];
  const links = renderLinks([...((typeof page !== "string" && page.links) || []), ...showAll]);
  const hasRows = typeof page !== "string" && page.rows.length > 0;
  // Actions on the whole list ignore the search and the filters, so they are not offered for their results.
  const forList = actions.filter(({ on }) => on === "list" && hasRows && !isNarrowed(visit.place));
  const here = linkTo({ ...visit.place, done: "" });
  const listForm =
    forList.length > 0 &&
    html`<form method="post" action="${here}" class="buttons">${formFields(visit)}${forList.map((action) => renderButton(action, []))}</form>`;
  const body = typeof page === "string" ? renderFailure(page) : renderPage(visit, panel, page, actions);
  return html`<section class="card list" data-live>
<div class="heading" data-key="heading"><h2>${heading}${scope}</h2>${links}</div>
${renderTabs(panel, tabs, within)}
<div class="tools" data-key="tools">${renderSearch(panel, filters, visit.place)}${listForm}</div>
${body}</section>`;
}

function renderTabs(open: Panel, tabs: readonly Tab[], within: string): Html | undefined {
  if (tabs.length === 0) return undefined;
  const links = tabs.map(({ panel, count }) => {
    const number =
      count !== undefined &&
      html` <span class="count">${count === null ? "no answer" : numberText(count)}</span>`;
    const current = panel === open && html` aria-current="page"`;
    return html`<a href="${linkTo({ panel: panel.title, within: panel.sharesWithin ? within : "" })}"${current}>${panel.tab ?? panel.title}${number}</a>`;
  });
  return html`<nav class="tabs" aria-label="${sectionOf(open)}" data-key="tabs">${links}</nav>`;
}

function renderPage(visit: Visit, panel: Panel, page: Page | DrawnPage, actions: readonly Action[]): Html {
  const { rows, next, summary, warning } = page;
  const { place } = visit;
  const drawing = "drawing" in page && page.drawing instanceof Html && page.drawing;
  const { isPartial = false } = page;
  const rest = next === undefined ? { ...place, done: "" } : nextPlace(place, next);
  const further =
    isPartial &&
    html`<p class="warning further" data-key="further"${next === undefined && html` data-unfinished`}><span>The search is not finished: there is more to look through.</span><a class="button" href="${linkTo(rest)}">Continue the search</a></p>`;
  const nothing = isPartial ? "Nothing was found so far." : emptyText(place, page);
  return html`${warning && html`<p class="warning" data-key="warning">${warning}</p>`}
${summary && html`<p class="about" data-key="summary">${summary}</p>`}${further}${drawing}
${rows.length > 0 ? renderTable(visit, panel, rows, actions) : !drawing && html`<p class="empty" data-key="empty">${nothing}</p>`}
${renderPager(place, next)}`;
}

function emptyText(place: Required<Place>, { empty = "There is nothing here." }: Page): string {
  const nothing = place.after === "" ? "Nothing" : "Nothing more";
  if (place.search !== "") return `${nothing} matches “${place.search}”.`;
  if (isNarrowed(place)) return `${nothing} matches these filters.`;
  return place.after === "" ? empty : "There are no more rows.";
}

/** The first cell of a row leads to the row's page, unless it has a link of its own. */
function linked(cell: Cell | undefined, link: Link): Cell | undefined {
  if (typeof cell !== "object") return { text: String(cell ?? ""), link };
  return cell !== null && "text" in cell ? { ...cell, link: cell.link ?? link } : cell;
}

function renderTable(visit: Visit, panel: Panel, rows: readonly Row[], actions: readonly Action[]): Html {
  const forSelection = actions.filter(({ on = "rows" }) => on === "rows");
  const forRow = actions.filter(({ on = "rows" }) => on === "rows" || on === "row");
  const canSelect = forSelection.length > 0;
  const columns = panel.columns.map((name, i) => {
    return { name, kind: i > 0 && rows.some(({ cells }) => isNumber(cells[i])) && html` class="number"` };
  });
  const width = columns.length + Number(canSelect) + Number(forRow.length > 0);
  const renderRow = ({ id, cells, details, isProblem, actions: offered, revision }: Row): Html => {
    const target: Target = revision === undefined ? [id] : [id, revision];
    const name = shortened(panel.nameOf?.(id) ?? cellText(cells[0]) ?? id, 60);
    const link = { panel: panel.title, within: visit.place.within, item: id };
    const tds = columns.map(({ name: column, kind }, i) => {
      const cell = renderCell(i === 0 && panel.detail ? linked(cells[0], link) : cells[i], visit.now);
      const content =
        details !== undefined && i === columns.length - 1
          ? html`<details><summary>${cell}</summary></details>`
          : cell;
      return i === 0
        ? html`<th scope="row">${content}</th>`
        : html`<td data-label="${column}"${kind}>${content}</td>`;
    });
    // The details have a row of their own, so that they get the whole width. The style sheet shows it while they are open.
    const more =
      details !== undefined &&
      html`<tr class="more" data-key="+${JSON.stringify(id)}"><td colspan="${width}"><pre tabindex="0">\n${shortened(details, detailsMax)}</pre></td></tr>`;
    const own = forRow.filter(({ label }) => offered?.includes(label) ?? true);
    const box =
      own.length > 0 &&
      html`<input type="checkbox" name="row" value="${encodeTarget(target)}" aria-label="Select ${name}">`;
    const buttons = own.map((action) => renderButton(action, [target], name));
    return html`<tr data-key="${JSON.stringify(id)}"${isProblem && html` class="problem"`}>${canSelect && html`<td class="pick">${box}</td>`}${tds}${forRow.length > 0 && html`<td class="acts">${buttons}</td>`}</tr>${more}\n`;
  };
  const all = html`<td class="pick"><label><input type="checkbox" id="all"><span>Select all</span></label></td>`;
  const names = columns.map(({ name, kind }) => html`<th scope="col"${kind}>${name}</th>`);
  const last = forRow.length > 0 && html`<th scope="col"><span class="unseen">actions</span></th>`;
  const table = html`<div class="scroll" data-key="table" data-hold><table aria-label="${panel.title}">
<thead><tr>${canSelect && all}${names}${last}</tr></thead><tbody data-rows>${rows.map(renderRow)}</tbody></table></div>`;
  if (forRow.length === 0) return table;
  const buttons = forSelection.map(
    (action) =>
      html`<button name="action" value="${action.label}"${riskOf(action)}>${action.button ?? action.label}</button>`,
  );
  // Enter in a checkbox presses the form's first button. A disabled one prevents that.
  return html`<form method="post" action="${linkTo({ ...visit.place, done: "" })}" data-key="rows">${formFields(visit)}<button disabled hidden></button>
${canSelect && html`<div class="selection" role="group" aria-label="Selected rows" data-still><span id="selected">Selected rows</span>${buttons}</div>`}
${table}</form>`;
}

function renderPager(place: Required<Place>, next: string | undefined): Html | undefined {
  if (place.after === "" && next === undefined) return undefined;
  const link = (text: string, to: Place | undefined | false): Html | undefined =>
    to ? html`<a data-key="${text}" href="${linkTo(to)}">${text}</a>` : undefined;
  return html`<nav class="pager" aria-label="More rows" data-key="pager">${[
    link("First page", place.after !== "" && { ...place, after: "", before: [], done: "" }),
    link("Previous page", previousPlace(place)),
    link("Next page", next !== undefined && nextPlace(place, next)),
  ]}</nav>`;
}
