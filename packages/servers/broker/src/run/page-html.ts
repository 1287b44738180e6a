/** The page that shows the queues and their messages. Everything from clients is inserted as text, not as HTML. */
export const pageHtml: string = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>Queues</title>
<style>
  :root { color-scheme: light dark; --line: #ddd; --quiet: #666 }
  @media (prefers-color-scheme: dark) { :root { --line: #444; --quiet: #999 } }
  body { font: 14px/1.5 system-ui, sans-serif; margin: 2rem }
  table { border-collapse: collapse }
  th, td { padding: .3rem .8rem; text-align: right; vertical-align: top; border-bottom: 1px solid var(--line); font-variant-numeric: tabular-nums }
  th:first-child, td:first-child, .messages th, .messages td { text-align: left }
  td button { font: inherit; color: LinkText; background: none; border: 0; padding: 0; text-align: left; text-decoration: underline; cursor: pointer }
  pre { margin: 0; max-width: 40rem; max-height: 12rem; overflow: auto; white-space: pre-wrap; overflow-wrap: anywhere }
  form { margin: 1rem 0; display: flex; gap: .5rem; flex-wrap: wrap; align-items: center }
  [role=status] { color: var(--quiet) }
</style>
<h1>Queues</h1>
<table><thead><tr><th scope="col">queue</th><th scope="col">ready</th><th scope="col">unacknowledged</th><th scope="col">consumers</th>
<th scope="col">published/s</th><th scope="col">acknowledged/s</th></tr></thead><tbody id="queues"></tbody></table>
<p id="state" role="status"></p>
<section hidden aria-labelledby="name">
  <h2 id="name"></h2>
  <form>
    <button type="button" id="again">Refresh</button>
    <label>Move all to <select id="target"></select></label><button type="button" id="move">Move</button>
    <button type="button" id="purge">Purge</button>
  </form>
  <p id="done" role="status"></p>
  <table class="messages"><thead><tr><th scope="col">position</th><th scope="col">exchange, key</th><th scope="col">properties</th><th scope="col">body</th></tr></thead>
  <tbody id="messages"></tbody></table>
</section>
<script>
const at = (id) => document.getElementById(id);
const made = (name, ...inside) => { const element = document.createElement(name); element.append(...inside); return element; };
const keyOf = ({ vhost, name }) => JSON.stringify([vhost, name]);
const titleOf = ({ vhost, name }) => vhost === "/" ? name : vhost + ": " + name;
const rows = new Map();
let before = new Map(), beforeAt = 0, chosen;

async function ask(path, body) {
  const answer = await fetch(path, body && { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(body) });
  if (!answer.ok) throw new Error(await answer.text());
  return answer.json();
}

function rowOf(queue) {
  const known = rows.get(keyOf(queue));
  if (known !== undefined) return known;
  const name = made("button", titleOf(queue));
  name.onclick = () => { chosen = queue; at("done").textContent = ""; look(); };
  const row = made("tr", made("td", name), ...Array.from({ length: 5 }, () => made("td")));
  rows.set(keyOf(queue), row);
  return row;
}

async function show() {
  try {
    const queues = await ask("queues"), now = performance.now();
    const rate = (count, then) => then === undefined ? "" : Math.max(0, Math.round((count - then) * 1000 / (now - beforeAt))).toLocaleString();
    const keys = new Set(queues.map(keyOf));
    for (const [key, row] of rows) if (!keys.has(key)) { row.remove(); rows.delete(key); }
    for (const queue of queues) {
      const then = before.get(keyOf(queue)) ?? {}, row = rowOf(queue);
      const texts = [queue.messages.toLocaleString(), queue.held.toLocaleString(), queue.consumers.toLocaleString(),
        rate(queue.published, then.published), rate(queue.acknowledged, then.acknowledged)];
      texts.forEach((text, i) => { row.cells[i + 1].textContent = text; });
      if (!row.isConnected) at("queues").append(row);
    }
    before = new Map(queues.map((queue) => [keyOf(queue), queue]));
    beforeAt = now;
    at("state").textContent = queues.length === 0 ? "There are no queues yet." : "";
  } catch { at("state").textContent = "The broker does not respond."; }
  setTimeout(show, 1000);
}

async function look() {
  const { vhost, name } = chosen;
  try {
    const messages = await ask("messages?" + new URLSearchParams({ vhost, queue: name }));
    at("messages").replaceChildren(...messages.map(({ position, exchange, key, properties, text, bytes, returns }) => made("tr",
      made("td", String(position), returns > 0 ? " (redelivered " + returns + " times)" : ""),
      made("td", exchange === "" ? key : exchange + ", " + key),
      made("td", made("pre", JSON.stringify(properties, null, 1))),
      made("td", made("pre", text === null ? "" : text), text === null || text.length < bytes ? bytes.toLocaleString() + " bytes" : ""))));
    if (at("name").textContent !== titleOf(chosen) || document.querySelector("section").hidden)
      at("target").replaceChildren(...[...before.values()].filter((queue) => queue.vhost === vhost && queue.name !== name)
        .map((queue) => made("option", queue.name)));
    at("name").textContent = titleOf(chosen);
    document.querySelector("section").hidden = false;
  } catch (error) { at("state").textContent = error.message; }
}

async function act(path, about, said) {
  const { vhost, name: queue } = chosen;
  try { at("done").textContent = said((await ask(path, { vhost, queue, ...about })).messages); }
  catch (error) { at("done").textContent = error.message; }
  look();
}
at("again").onclick = look;
at("purge").onclick = () => {
  if (confirm("Delete all ready messages of " + titleOf(chosen) + "?")) act("purge", {}, (count) => count.toLocaleString() + " messages were deleted.");
};
at("move").onclick = () => {
  const target = at("target").value;
  if (target !== "") act("move", { target }, (count) => count.toLocaleString() + " messages were moved to " + target + ".");
};
show();
</script>
`;
