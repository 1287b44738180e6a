import { filterPrefix, isNarrowed, linkTo, type Place } from "../address.ts";
import { shortened } from "../format.ts";
import { type Html, html } from "../html.ts";
import type { Choice, Filter, Panel } from "../panel.ts";
import { hidden } from "./visit.ts";

/** A filter whose choices have been read. */
export interface ShownFilter extends Omit<Filter, "choices"> {
  readonly choices: readonly Choice[] | undefined;
}

function renderFilter({ name, label, type, choices, any = "any" }: ShownFilter, value: string): Html {
  const field = name === "within" ? name : filterPrefix + name;
  if (type === "time") {
    const first = new Date(value).toJSON()?.slice(0, 16) ?? "";
    return html`<label><span>${label} <span data-zone>(UTC)</span></span><input type="datetime-local" name="${field}" value="${first}"></label>`;
  }
  if (choices === undefined)
    return html`<label><span>${label}</span><input name="${field}" value="${value}" autocomplete="off"></label>`;
  const all = [{ value: "", text: any }, ...choices].map((one) =>
    typeof one === "string" ? { value: one, text: one } : one,
  );
  // A link may have set a value that is not on offer.
  if (!all.some((one) => one.value === value)) all.push({ value, text: value });
  const options = all.map(
    (one) =>
      html`<option value="${one.value}"${one.value === value && html` selected`}>${shortened(one.text, 100)}</option>`,
  );
  return html`<label><span>${label}</span><select name="${field}">${options}</select></label>`;
}

/** The form with the search field and the filters. */
export function renderSearch(
  { title, search: label }: Panel,
  filters: readonly ShownFilter[],
  place: Required<Place>,
): Html | undefined {
  if (label === undefined && filters.length === 0) return undefined;
  const { search, within } = place;
  const values = new Map(Object.entries(place.filters));
  const setsWithin = filters.some(({ name }) => name === "within");
  if (setsWithin) values.set("within", within);
  const fieldsOf = (some: readonly ShownFilter[]): Html[] =>
    some.map((filter) => renderFilter(filter, values.get(filter.name) ?? ""));
  // Next to a search field, there is only room for choices.
  const folded = filters.filter(({ choices }) => label !== undefined && choices === undefined);
  const fields = fieldsOf(filters.filter((filter) => !folded.includes(filter)));
  const more =
    folded.length > 0 &&
    html`<details${folded.some(({ name }) => values.get(name)) && html` open`}><summary>More filters</summary><div>${fieldsOf(folded)}</div></details>`;
  // Filters that only a link can set stay in force.
  const kept = [...values]
    .filter(([name]) => !filters.some((filter) => filter.name === name))
    .map(([name, value]) => hidden(filterPrefix + name, value));
  const text =
    label !== undefined &&
    html`<input type="search" name="search" value="${search}" placeholder="${label}" aria-label="${label}">`;
  const clear =
    (filters.length > 0 || kept.length > 0) &&
    isNarrowed(place) &&
    html`<a class="quiet" href="${linkTo({ panel: title, within })}">Clear</a>`;
  return html`<form role="search"${filters.length > 0 && html` class="filters"`} data-key="search" data-still>${hidden("panel", title)}${within !== "" && !setsWithin && hidden("within", within)}${kept}
${text}${fields}<button>${label === undefined ? "Show" : "Search"}</button>${clear}${more}</form>`;
}
