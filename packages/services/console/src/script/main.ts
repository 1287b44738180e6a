// The browser's script. Without it, everything works except for the updates.
import { onClick, onSubmit, showNotice } from "./actions.ts";
import { find, isLive, main, notices, setChecked } from "./dom.ts";
import { startFilters } from "./filters.ts";
import { showState, startRefreshing } from "./refresh.ts";

const controlsIn = (cell: Element) => [...cell.querySelectorAll<HTMLElement>("a, button, input, summary")];

function onKey(event: KeyboardEvent): void {
  const [key, target] = [event.key, event.target as HTMLElement];
  if (event.repeat && key === "Enter" && !target.matches("textarea")) return event.preventDefault();
  if (key === "Enter" && target.matches("[type=checkbox]")) {
    event.preventDefault();
    return find(main, ".selection button").focus();
  }
  const cell = target.closest<HTMLTableCellElement>("tbody :is(td, th)");
  const step = ({ ArrowDown: "nextElementSibling", ArrowUp: "previousElementSibling" } as const)[key];
  if (!cell || !step || target.matches("pre")) return;
  for (let row = cell.parentElement![step]; row; row = row[step]) {
    if (row.matches(".more")) continue;
    const there = controlsIn(row.children[cell.cellIndex]!);
    const next = there[controlsIn(cell).indexOf(target)] ?? there[0];
    if (!next) continue;
    event.preventDefault();
    return next.focus();
  }
}

document.addEventListener("submit", onSubmit);
document.addEventListener("click", onClick);
document.addEventListener("keydown", onKey);
document.addEventListener("change", ({ target }) => {
  const { id, checked } = target as HTMLInputElement;
  if (id === "all") setChecked(main, "tr:not(.gone) [name=row]", checked);
  showState();
});
startFilters();
if (isLive()) startRefreshing();

// A reload must not show the result of an earlier action again.
const address = new URL(location.href);
if (address.searchParams.has("done")) {
  address.searchParams.delete("done");
  history.replaceState(null, "", address);
}
if (notices.firstElementChild) showNotice(notices.firstElementChild);
