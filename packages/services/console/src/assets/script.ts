// The browser's script, in three parts. Without it, everything works except for the updates.

/** Changes the page to match a new one. Elements that stay are not replaced, so they keep their focus, selection and text. */
const merging = `
const keyOf = (node) => node.dataset?.key;
const controlsOf = (row) => [...row.querySelectorAll("button, [name=row]")].map((one) => one.value).join();
const holdsRows = (node) => node.querySelector?.("[data-rows]") != null;

function merge(old, next, isHeld) {
  if (old.nodeType !== Node.ELEMENT_NODE) {
    if (old.data !== next.data) old.data = next.data;
    return;
  }
  if (old.hasAttribute("data-still") || old.isEqualNode(next)) return;
  for (const { name } of [...old.attributes]) if (!next.hasAttribute(name) && name !== "open") old.removeAttribute(name);
  for (const { name, value } of next.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  if (isHeld && old.hasAttribute("data-rows")) holdRows(old, next);
  else mergeChildren(old, next, isHeld);
}

function mergeChildren(old, next, isHeld) {
  const rest = new Set(old.childNodes);
  const keyed = new Map([...rest].map((node) => [keyOf(node), node]));
  const unkeyed = [...rest].filter((node) => keyOf(node) === undefined);
  const pairs = [...next.childNodes].map((node) => {
    const key = keyOf(node);
    const fits = (one) => rest.has(one) && one.nodeName === node.nodeName;
    const match = key === undefined ? unkeyed.find(fits) : [keyed.get(key)].find(fits);
    rest.delete(match);
    return [match, node];
  });
  // The list has become empty. Its rows stay while the user is at them.
  const emptied = isHeld && [...rest].find(holdsRows);
  if (emptied) {
    holdRows(emptied.querySelector("[data-rows]"), document.createElement("div"));
    for (const [match, node] of pairs) if (match) merge(match, node, isHeld);
    return;
  }
  for (const node of rest) node.remove();
  let place = old.firstChild;
  for (const [match, node] of pairs) {
    const wanted = match ?? node.cloneNode(true);
    if (wanted === place) place = place.nextSibling;
    else old.insertBefore(wanted, place);
    if (match) merge(match, node, isHeld);
  }
}

// Updates the rows in their places. No row is added, removed or moved.
function holdRows(old, next) {
  const rows = new Map([...next.children].map((row) => [keyOf(row), row]));
  for (const row of old.children) {
    const fresh = rows.get(keyOf(row));
    if (fresh === undefined) {
      row.classList.add("gone");
      for (const box of row.querySelectorAll(":checked")) box.checked = false;
    }
    // A button must not get another meaning while the user aims at it, unless the user has just asked for that.
    else if (row === actedOn || controlsOf(row) === controlsOf(fresh) || !isInUse(row)) merge(row, fresh, false);
  }
}
`;

/** Reloads the content while the page is visible. */
const refreshing = `
const main = document.querySelector("main");
const notices = document.querySelector("#notices");
const switcher = document.createElement("button");
const trends = new Map();
const [refreshMs, touchMs, trendMax] = [2000, 3000, 60];
let [isPaused, touchedAt, answeredAt, latest] = [false, -touchMs, new Date(), 0];
let pointer, timer, silence, actedOn;

const pointed = () => (pointer ? document.elementFromPoint(...pointer) : null);

function isInUse(part) {
  const selection = getSelection();
  return (
    part.contains(pointed()) ||
    part.querySelector(":checked, details[open], :focus-visible") !== null ||
    (!selection.isCollapsed && selection.containsNode(part, true))
  );
}

const isHeld = () => performance.now() - touchedAt < touchMs || [...main.querySelectorAll("[data-hold]")].some(isInUse);

function showState() {
  const [name, text] = isPaused ? ["paused", "Paused"] : silence || main.querySelector("[data-failure]") ? ["silent", "No answer"] : isHeld() ? ["held", "Rows held"] : ["", "Live"];
  switcher.className = name;
  switcher.textContent = text;
  switcher.title = name === "held" ? "Rows stay in their places while you point at them, select or open them." : "Pause or resume the updates";
  const count = main.querySelectorAll("[name=row]:checked").length;
  const [all, selected] = [main.querySelector("#all"), main.querySelector("#selected")];
  if (!all) return;
  all.checked = count > 0 && count === main.querySelectorAll("tr:not(.gone) [name=row]").length;
  all.indeterminate = count > 0 && !all.checked;
  selected.textContent = count + " selected";
}

function update(next) {
  const [focused, held] = [document.activeElement, isHeld()];
  const aim = held ? pointed()?.closest("[data-rows] button, [data-rows] > *") : null;
  const [before, from] = [aim && main.cloneNode(true), aim?.getBoundingClientRect()];
  const table = main.querySelector("table");
  if (table) fixColumns(table, held);
  mergeChildren(main, next, held);
  // Text that has grown or shrunk may still have moved the row. Then the update is taken back before it is painted.
  const to = aim?.getBoundingClientRect();
  const hasMoved = aim?.isConnected && (Math.abs(to.top - from.top) > 1 || Math.abs(to.right - from.right) > 1);
  if (hasMoved && !actedOn) mergeChildren(main, before, false);
  if (focused !== document.activeElement) (focused.isConnected ? focused : main).focus({ preventScroll: true });
  actedOn = undefined;
}

// Columns keep their widths while rows are held.
const widths = new CSSStyleSheet();
document.adoptedStyleSheets = [widths];
let areFixed = false;
function fixColumns(table, held) {
  if (held === areFixed) return;
  areFixed = held;
  const rules = [...table.rows[0].cells].map((cell, i) => "thead tr > :nth-child(" + (i + 1) + ") { width: " + cell.getBoundingClientRect().width + "px; }");
  widths.replaceSync(held ? "@media (min-width: 52.01rem) { table { table-layout: fixed; } " + rules.join(" ") + " }" : "");
}

function drawTrends() {
  for (const figure of main.querySelectorAll(".figure")) {
    const { key, value, total } = figure.dataset;
    const samples = value === "" ? [] : [...(trends.get(key) ?? []), [performance.now(), Number(value)]].slice(-trendMax);
    trends.set(key, samples);
    const rate = ([at, count], i) => Math.max(0, (1000 * (count - samples[i][1])) / (at - samples[i][0]));
    const values = total === undefined ? samples.map(([, count]) => count) : samples.slice(1).map(rate);
    const top = Math.max(...values);
    const points = values.map((one, i) => (100 * i) / Math.max(values.length - 1, 1) + "," + (20 - (20 * one) / top));
    const isFlat = values.every((one) => one === top);
    const line = isFlat ? "" : '<svg viewBox="0 0 100 20" preserveAspectRatio="none"><polyline vector-effect="non-scaling-stroke" points="' + points.join(" ") + '"/></svg>';
    const perSecond = total !== undefined && top > 0 ? "<small>" + Number(values.at(-1).toPrecision(2)) + " per s</small>" : "";
    figure.querySelector(".trend").innerHTML = line + perSecond;
  }
}

async function load() {
  const response = await fetch(location.href, { signal: AbortSignal.timeout(12000) });
  const page = new DOMParser().parseFromString(await response.text(), "text/html");
  if (response.ok && page.querySelector("[data-live]")) return page.querySelector("main");
  const isLoggedOut = response.redirected || response.status === 401 || response.status === 403;
  const reason = page.querySelector("[data-failure]")?.lastChild.textContent ?? (isLoggedOut ? "Reload the page to log in again." : "");
  throw Object.assign(new Error(), { reason });
}

async function refresh() {
  clearTimeout(timer);
  const mine = ++latest;
  if (document.hidden || !main.querySelector("[data-live]")) return;
  const next = await load().catch((error) => error);
  if (mine !== latest) return;
  const isSilent = !(next instanceof HTMLElement);
  if (!isSilent) {
    answeredAt = new Date();
    silence?.remove();
    silence = undefined;
    if (!document.querySelector("dialog[open]")) update(next);
    drawTrends();
  } else if (!main.querySelector("[data-failure]")) {
    silence ??= notices.appendChild(Object.assign(document.createElement("p"), { className: "notice failed" }));
    const text = "No answer. The page shows the state of " + answeredAt.toLocaleTimeString() + ". " + (next.reason ?? "");
    if (silence.textContent !== text) silence.textContent = text;
  }
  main.classList.toggle("silent", silence !== undefined);
  showState();
  if (!isPaused) timer = setTimeout(refresh, refreshMs);
}

function onPointer({ pointerType, clientX, clientY }) {
  if (pointerType === "touch") touchedAt = performance.now();
  pointer = pointerType === "touch" ? undefined : [clientX, clientY];
}
for (const name of ["pointermove", "pointerdown"]) addEventListener(name, onPointer, { passive: true });
document.documentElement.addEventListener("pointerleave", () => (pointer = undefined));
document.addEventListener("visibilitychange", () => isPaused || refresh());
switcher.addEventListener("click", () => {
  isPaused = !isPaused;
  clearTimeout(timer);
  latest++;
  if (!isPaused) refresh();
  showState();
});
if (main.querySelector("[data-live]")) {
  document.querySelector("#live").append(switcher);
  timer = setTimeout(refresh, refreshMs);
  showState();
  drawTrends();
}
`;

/** Sends forms without leaving the page, and shows questions in a dialog. */
const acting = `
const dialog = document.body.appendChild(document.createElement("dialog"));
dialog.setAttribute("aria-labelledby", "question");
let [isBusy, sent] = [false, 0];
let shown, origin;

function showNotice(notice) {
  shown?.remove();
  shown = notices.appendChild(notice);
  const close = Object.assign(document.createElement("button"), { textContent: "Close", onclick: () => notice.remove() });
  notice.append(close);
  if (notice.matches(".done")) setTimeout(() => notice.remove(), 8000);
}

function useLocalTime(form) {
  const field = form?.querySelector("[type=datetime-local]");
  if (!field) return;
  form.querySelector("#zone").textContent = "(" + Intl.DateTimeFormat().resolvedOptions().timeZone + ")";
  if (!field.hasAttribute("data-utc")) return;
  const time = new Date(field.value + "Z");
  field.value = new Date(time - 60000 * time.getTimezoneOffset()).toISOString().slice(0, 19);
}

async function send(form, submitter) {
  const body = new URLSearchParams(new FormData(form, submitter));
  // The page may not have been refreshed since the last action.
  body.set("once", body.get("once") + "." + sent++);
  const time = form.querySelector("[type=datetime-local]");
  if (time) body.set("offset", new Date(time.value).getTimezoneOffset());
  const request = { method: "POST", body, headers: { "x-console-script": "1" }, signal: AbortSignal.timeout(30000) };
  const text = await fetch(form.getAttribute("action"), request).then((response) => response.text()).catch(() => "");
  const found = new DOMParser().parseFromString(text, "text/html").querySelector(".question, .notice");
  const textContent = text.includes("No access")
    ? "You have no access, so nothing was changed. Reload the page to log in again."
    : "No answer. The action may have been carried out: check before you repeat it.";
  return found ?? Object.assign(document.createElement("p"), { className: "notice failed", textContent });
}

document.addEventListener("submit", async (event) => {
  const { target: form, submitter } = event;
  if (form.method !== "post" || !main.querySelector("[data-live]")) return;
  event.preventDefault();
  if (isBusy || submitter?.closest(".gone")) return;
  if (!dialog.open) origin = submitter;
  isBusy = true;
  document.body.classList.add("busy");
  const answer = await send(form, submitter);
  if (answer.matches(".question")) {
    dialog.replaceChildren(answer);
    useLocalTime(answer);
    if (!dialog.open) dialog.showModal();
    answer.querySelector("[autofocus]").focus();
  } else if (dialog.open && form.querySelector("#value") && answer.matches(".failed")) {
    // The dialog stays open, so that the typed text is not lost.
    form.querySelector("[role=alert]")?.remove();
    form.querySelector(".buttons").before(Object.assign(answer, { className: "bad", role: "alert" }));
  } else {
    dialog.close();
    showNotice(answer);
    if (origin?.closest(".selection") && !answer.matches(".failed")) {
      for (const box of main.querySelectorAll(":checked")) box.checked = false;
      main.focus({ preventScroll: true });
    }
    actedOn = origin?.closest("[data-rows] > *") ?? main;
    await refresh();
  }
  isBusy = false;
  document.body.classList.remove("busy");
});

document.addEventListener("click", (event) => {
  // The second click of a double click would hit whatever the first one has brought up.
  if (event.detail > 1 && event.target.closest("form[method=post] :is(button, a)")) return event.preventDefault();
  if (!(dialog.open && event.target.closest("[data-back]"))) return;
  event.preventDefault();
  dialog.close();
});

document.addEventListener("change", ({ target }) => {
  if (target.id === "all") for (const box of main.querySelectorAll("tr:not(.gone) [name=row]")) box.checked = target.checked;
  showState();
});

document.addEventListener("keydown", (event) => {
  const { key, target, repeat } = event;
  if (repeat && key === "Enter" && !target.matches("textarea")) return event.preventDefault();
  if (key === "Enter" && target.matches("[type=checkbox]")) {
    event.preventDefault();
    return main.querySelector(".selection button").focus();
  }
  const cell = target.closest("tbody :is(td, th)");
  const step = { ArrowDown: "nextElementSibling", ArrowUp: "previousElementSibling" }[key];
  if (!cell || !step || target.matches("pre")) return;
  const controls = (part) => [...part.querySelectorAll("a, button, input, summary")];
  for (let row = cell.parentElement[step]; row; row = row[step]) {
    if (row.matches(".more")) continue;
    const there = controls(row.cells[cell.cellIndex]);
    const next = there[controls(cell).indexOf(target)] ?? there[0];
    if (!next) continue;
    event.preventDefault();
    return next.focus();
  }
});

// A reload must not show the result of an earlier action again.
const address = new URL(location.href);
if (address.searchParams.has("done")) {
  address.searchParams.delete("done");
  history.replaceState(null, "", address);
}
if (notices.firstElementChild) showNotice(notices.firstElementChild);
`;

export const script: string = merging + refreshing + acting;
