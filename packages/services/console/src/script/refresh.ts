// Reloads the content while the page is visible.
import { create, find, isLive, main, notices, parse } from "./dom.ts";
import { isHeld, pointed } from "./in-use.ts";
import { mergeChildren } from "./merge.ts";
import { drawTrends } from "./trends.ts";

const refreshMs = 2_000;
/** Each request continues an unfinished search. */
const continueMs = 100;
const switcher = create("button");
const widths = new CSSStyleSheet();
document.adoptedStyleSheets = [widths];
let [isPaused, areColumnsFixed, answeredAt, latest] = [false, false, new Date(), 0];
let timer: number | undefined;
/** The notice that the server does not answer. */
let silence: HTMLElement | undefined;
let actedOn: Element | undefined;

const pauseAfter = (content: Element): number =>
  content.querySelector("[data-unfinished]") ? continueMs : refreshMs;

function state(): [className: string, text: string] {
  if (isPaused) return ["paused", "Paused"];
  if (silence || main.querySelector("[data-failure]")) return ["silent", "No answer"];
  return isHeld() ? ["held", "Rows held"] : ["", "Live"];
}

export function showState(): void {
  [switcher.className, switcher.textContent] = state();
  switcher.title = switcher.matches(".held")
    ? "Rows stay in their places while you point at them, select or open them."
    : "Pause or resume the updates";
  const all = main.querySelector<HTMLInputElement>("#all");
  if (!all) return;
  const count = main.querySelectorAll("[name=row]:checked").length;
  all.checked = count > 0 && count === main.querySelectorAll("tr:not(.gone) [name=row]").length;
  all.indeterminate = count > 0 && !all.checked;
  find(main, "#selected").textContent = `${count} selected`;
}

function update(next: HTMLElement): void {
  const [focused, held] = [document.activeElement as HTMLElement, isHeld()];
  const aim = held ? pointed()?.closest("[data-rows] button, [data-rows] > *") : null;
  const before = aim && { content: main.cloneNode(true), box: aim.getBoundingClientRect() };
  fixColumns(held);
  mergeChildren(main, next, held ? { actedOn } : undefined);
  // Text that has grown or shrunk may still have moved the row. Then the update is taken back before it is painted.
  const gone = actedOn?.matches(".gone") ? actedOn : undefined;
  if (before && aim.isConnected && actedOn === gone) {
    const { top, right } = aim.getBoundingClientRect();
    if (Math.abs(top - before.box.top) > 1 || Math.abs(right - before.box.right) > 1)
      mergeChildren(main, before.content);
    gone?.classList.add("gone");
  }
  if (focused !== document.activeElement)
    (focused.isConnected ? focused : main).focus({ preventScroll: true });
  actedOn = undefined;
}

/** Columns keep their widths while rows are held. */
function fixColumns(held: boolean): void {
  const table = main.querySelector<HTMLTableElement>("[data-hold] table");
  if (!table || held === areColumnsFixed) return;
  areColumnsFixed = held;
  const rules = [...table.rows[0]!.cells].map(
    (cell, i) => `thead tr > :nth-child(${i + 1}) { width: ${cell.getBoundingClientRect().width}px; }`,
  );
  widths.replaceSync(
    held ? `@media (min-width: 52.01rem) { table { table-layout: fixed; } ${rules.join(" ")} }` : "",
  );
}

/** Returns the new content, or else the reason why there is none. */
async function load(): Promise<HTMLElement | string> {
  const response = await fetch(location.href, { signal: AbortSignal.timeout(12_000) });
  const page = parse(await response.text());
  // The page of a row that has gone says so.
  if ((response.ok || response.status === 404) && page.querySelector("[data-live]"))
    return find(page, "main");
  const isLoggedOut = response.redirected || response.status === 401 || response.status === 403;
  const failure = page.querySelector("[data-failure]")?.lastChild?.textContent;
  return failure ?? (isLoggedOut ? "Reload the page to log in again." : "");
}

/** `changed`: the part of the page on which the user has just run an action. */
export async function refresh(changed?: Element): Promise<void> {
  actedOn = changed ?? actedOn;
  clearTimeout(timer);
  const mine = ++latest;
  if (document.hidden || !isLive()) return;
  const next = await load().catch(() => "");
  if (mine !== latest) return;
  if (typeof next !== "string") {
    answeredAt = new Date();
    silence?.remove();
    silence = undefined;
    if (!document.querySelector("dialog[open]")) update(next);
    drawTrends();
  } else if (!main.querySelector("[data-failure]")) {
    silence ??= notices.appendChild(create("p", { className: "notice failed" }));
    const text = `No answer. The page shows the state of ${answeredAt.toLocaleTimeString()}. ${next}`;
    if (silence.textContent !== text) silence.textContent = text;
  }
  main.classList.toggle("silent", silence !== undefined);
  showState();
  if (!isPaused) timer = setTimeout(refresh, typeof next === "string" ? refreshMs : pauseAfter(next));
}

export function startRefreshing(): void {
  document.addEventListener("visibilitychange", () => isPaused || refresh());
  switcher.addEventListener("click", () => {
    isPaused = !isPaused;
    clearTimeout(timer);
    latest++;
    if (!isPaused) void refresh();
    showState();
  });
  find(document, "#live").append(switcher);
  timer = setTimeout(refresh, pauseAfter(main));
  showState();
  drawTrends();
}
