import { mayUse } from "../access.ts";
import { linkTo, nextPlace, type Place, previousPlace } from "../address.ts";
import { numberText, shortened } from "../format.ts";
import { encodeButton, encodeTarget, type Target } from "../forms.ts";
import { type Html, html } from "../html.ts";
import type { Action, Page, Panel, Row } from "../panel.ts";
import { cellText, isNumber, renderCell } from "./cells.ts";
import { sectionOf } from "./frame.ts";
import { formFields, hidden, type Visit } from "./visit.ts";

export interface Tab {
  readonly panel: Panel;
  /** Null: no answer. Undefined: the panel does not count. */
  readonly count: number | null | undefined;
}

interface List {
  readonly panel: Panel;
  /** The message of an error if the panel did not answer. */
  readonly page: Page | string;
  readonly tabs: readonly Tab[];
}

const detailsMax = 10_000;

/** A button that acts on its own rows. `name` tells screen readers which row it is. */
export function renderButton(action: Action, targets: readonly Target[], name?: string): Html {
  const text = action.button ?? action.label;
  const label = name !== undefined && html` aria-label="${text} ${name}"`;
  return html`<button name="button" value="${encodeButton(action.label, targets)}"${riskOf(action)}${label}>${text}</button>`;
}

const riskOf = ({ asksFirst }: Action): Html | undefined => (asksFirst ? html` class="risky"` : undefined);

export function renderList(visit: Visit, { panel, page, tabs }: List): Html {
  const { within, search } = visit.place;
  const actions = (panel.actions ?? []).filter(({ label }) => mayUse(visit.rights, label));
  const heading = tabs.length > 0 ? sectionOf(panel) : panel.title;
  const scope = within !== "" && html` <span class="quiet">in</span> ${shortened(within, 200)}`;
  const showAll =
    within !== "" && !panel.isHidden ? [{ text: "Show all", link: { panel: panel.title } }] : [];
  const links = [...((typeof page !== "string" && page.links) || []), ...showAll].map(
    ({ text, link }) => html`<a class="quiet" href="${linkTo(link)}">${shortened(text, 100)}</a>`,
  );
  const hasRows = typeof page !== "string" && page.rows.length > 0;
  // Actions on the whole list ignore the search, so they are not offered for its results.
  const forList = actions.filter(({ on }) => on === "list" && hasRows && search === "");
  const here = linkTo({ ...visit.place, done: "" });
  const listForm =
    forList.length > 0 &&
    html`<form method="post" action="${here}" class="buttons">${formFields(visit)}${forList.map((action) => renderButton(action, []))}</form>`;
  const body =
    typeof page === "string"
      ? html`<p class="empty bad" data-failure><strong>No answer.</strong> ${page}</p>`
      : renderPage(visit, panel, page, actions);
  return html`<section class="card list" data-live>
<div class="heading" data-key="heading"><h2>${heading}${scope}</h2>${links}</div>
${renderTabs(panel, tabs, within)}
<div class="tools" data-key="tools">${renderSearch(panel, visit.place)}${listForm}</div>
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

function renderSearch(
  { title, search: label }: Panel,
  { search, within }: Required<Place>,
): Html | undefined {
  if (label === undefined) return undefined;
  return html`<form role="search" data-key="search">${hidden("panel", title)}${within !== "" && hidden("within", within)}
<input type="search" name="search" value="${search}" placeholder="${label}" aria-label="${label}"><button>Search</button></form>`;
}

function renderPage(visit: Visit, panel: Panel, page: Page, actions: readonly Action[]): Html {
  const { rows, summary, warning, empty = "There is nothing here." } = page;
  const { search, after } = visit.place;
  const nothing =
    search !== "" ? `Nothing matches “${search}”.` : after !== "" ? "There are no more rows." : empty;
  return html`${warning && html`<p class="warning" data-key="warning">${warning}</p>`}
${summary && html`<p class="about" data-key="summary">${summary}</p>`}
${rows.length > 0 ? renderTable(visit, panel, rows, actions) : html`<p class="empty" data-key="empty">${nothing}</p>`}
${renderPager(visit.place, page.next)}`;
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
    const tds = columns.map(({ name: column, kind }, i) => {
      const cell = renderCell(cells[i], visit.now);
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
