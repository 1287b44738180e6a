import test from "ava";
import { createConsole, type Detail, type Panel, type Section } from "../../src/index.ts";
import { Visitor } from "../support/visitor.ts";

const list: Panel = {
  title: "List",
  columns: ["name"],
  rows: async () => ({ rows: [{ id: "a & b", cells: ["a"] }] }),
};
const visit = (panel: Panel, may: "read" | "write" = "write"): Promise<Visitor> =>
  new Visitor(createConsole({ panels: [panel], authorize: () => may })).open("List");

test("a row leads to its page, whose buttons act on the row or on a part of it", async (t) => {
  const calls: unknown[] = [];
  const timeline = [
    { id: "1", cells: ["one"], actions: [{ label: "Redo", ids: ["one"], button: "Redo one" }] },
  ];
  const panel: Panel = {
    ...list,
    detail: async (id) => ({ title: `Item ${id}`, revision: 7, sections: [{ timeline }] }),
    actions: [
      { label: "Send", run: async (ids, _, { revisions }) => `Call ${calls.push([ids, [...revisions]])}.` },
      { label: "Redo", on: "problem", run: async (ids) => `Call ${calls.push(ids)}.` },
    ],
  };
  const user = await (await visit(panel)).follow("a");
  t.regex((await user.press("Send")).text, /Item a & b Send one .*Call 1\./);
  await user.press("Redo one");
  t.deepEqual(calls, [[["a & b"], [["a & b", 7]]], ["one"]]);
  t.notRegex((await (await visit(panel, "read")).follow("a")).html, /<button/);
});

test("the page of a row says if the row is gone, or the panel does not answer", async (t) => {
  const detail = async (id: string): Promise<undefined> => {
    if (id === "broken") throw new Error("No leader.");
  };
  const user = await visit({ ...list, detail });
  t.like(await user.follow("a"), { status: 404 });
  t.regex(user.text, /does not exist/);
  t.like(await user.open("List", { item: "broken" }), { status: 503 });
  t.regex(user.text, /No answer\. No leader\./);
});

test("filters reach `rows`, stay while paging, and hide the actions on the whole list", async (t) => {
  const seen: unknown[] = [];
  const user = await visit({
    ...list,
    filters: [
      { name: "kind", label: "Kind", choices: async () => ["x", "y"] },
      { name: "since", label: "Since", type: "time" },
    ],
    actions: [{ label: "Drop all", on: "list", run: async () => "Dropped." }],
    async rows({ filters, after }) {
      seen.push(filters);
      return after === "" && filters?.kind
        ? { rows: [], next: "2", isPartial: true }
        : list.rows({} as never);
    },
  });
  t.regex(user.text, /Drop all/);
  await user.open("List", { "filter.kind": "y", "filter.since": "2030-01-02T03:04", "filter.none": "" });
  t.regex(user.html, /<option value="y" selected>/);
  t.regex(user.text, /The search is not finished.*Nothing was found so far/);
  t.notRegex((await user.follow("Continue the search")).text, /Drop all|not finished/);
  const filters = { kind: "y", since: "2030-01-02T03:04:00.000Z" };
  t.deepEqual(seen, [{}, filters, filters]);
  t.regex((await user.open("List", { "filter.since": "soon" })).text, /“soon” is not a time/);
});

test("text stays text in every part of a row's page and of the filters", async (t) => {
  const x = `"'><x-evil>`;
  const link = { panel: x, item: x, filters: { [x]: x } };
  const cells = [x, { text: x, note: x, link }];
  const inner: Section = {
    ...{ title: x, summary: x, text: x, facts: [{ label: x, value: cells, progress: x as never }] },
    ...{ table: { columns: [x, x], rows: [cells] }, tree: [{ cells, children: [{ cells }] }] },
    ...{ links: [{ text: x, link }], actions: [{ label: x, ids: [x], button: x }], tone: x as never },
  };
  const timeline = [{ id: x, cells, from: 1, tone: x as never, sections: [inner] }];
  const sections = [{ ...inner, timeline, isFolded: true }];
  const detail: Detail = { title: x, state: { text: x }, summary: x, warning: x, sections };
  const user = await visit({
    ...list,
    detail: async () => detail,
    filters: [
      { name: x, label: x, choices: [x], any: x },
      { name: "free", label: x },
    ],
    actions: [{ label: x, run: async () => x }],
  });
  for (const more of [{ item: x }, { [`filter.${x}`]: `${x}2`, "filter.free": x, [`filter.${x}3`]: x }]) {
    await user.open("List", more);
    t.true(user.status === 200 && user.text.includes(x));
    t.false(user.html.includes("<x-evil"));
  }
});
