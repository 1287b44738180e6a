import type { Clock } from "@coterie/host";
import test from "ava";
import { Pages } from "../src/console.ts";
import { documentationAddress } from "../src/documentation.ts";
import { serve } from "../src/http/serve.ts";
import { createConsole, type Panel } from "../src/index.ts";
import { Visitor } from "./support/visitor.ts";

const list: Panel = {
  title: "List",
  columns: ["name"],
  rows: async () => ({ rows: [{ id: "a\r\n\0", cells: ["a"] }] }),
};
const visit = (panel: Panel): Promise<Visitor> =>
  new Visitor(createConsole({ panels: [panel], authorize: () => "write" })).open("List");

test("a form that arrives twice, or a reload, does not repeat the action", async (t) => {
  const calls: (readonly string[])[] = [];
  const user = await visit({
    ...list,
    actions: [{ label: "Send", run: async (ids) => `Call ${calls.push(ids)}.` }],
  });
  const pressed = user.press("Send a");
  const { address, fields } = user.sent!;
  await Promise.all([pressed, user.go(address, fields)]);
  t.regex((await user.go(address, fields)).text, /Call 1\./);
  t.deepEqual(calls, [["a\r\n\0"]]);
  t.regex((await user.press("Send a")).text, /Call 2\./);
});

test("pages link to the documentation, and `?help` says where to find it", async (t) => {
  const user = await visit(list);
  t.true(user.html.includes(`<a href="${documentationAddress()}">Documentation</a>`));
  t.regex((await user.go("?help")).text, /npm run docs/);
});

test("an action that asks first waits for the answer, and says if its result is unknown", async (t) => {
  let calls = 0;
  const run = async (): Promise<string> => {
    calls++;
    throw Object.assign(new Error("No leader."), { mayCommit: true });
  };
  const user = await visit({ ...list, actions: [{ label: "Drop", asksFirst: true, run }] });
  t.regex((await user.press("Drop")).text, /Select at least one row/);
  await (await user.open("List")).press("Drop a");
  t.is(calls, 0);
  t.regex((await user.press("Drop")).text, /No leader\. The change may still take effect/);
});

test("`pageOf` lists unsorted items in order, each once", async (t) => {
  const names = Array.from({ length: 300 }, (_, i) => String((i * 7) % 300).padStart(3, "0"));
  const user = await visit({
    ...list,
    rows: async ({ pageOf }) =>
      pageOf(
        names,
        (name) => name,
        (name) => ({ id: name, cells: [name] }),
      ),
  });
  const pages = [user.rows];
  while (user.text.includes("Next page")) pages.push((await user.follow("Next page")).rows);
  t.deepEqual([pages.length, pages.flat()], [3, names.toSorted()]);
  t.deepEqual((await user.open("List", { search: "99" })).rows, ["099", "199", "299"]);
});

test("a panel that never answers is not shown as empty or as zero", async (t) => {
  let timers = 0;
  const clock: Clock = {
    now: () => 0,
    wall: () => 0,
    wake(_, fn) {
      const timer = setImmediate(fn);
      timers++;
      return () => {
        timers--;
        clearImmediate(timer);
      };
    },
  };
  const never = (): Promise<never> => new Promise(() => {});
  const silent = { ...list, section: "S", rows: never, count: never, problems: never, figures: never };
  const other = { ...list, title: "Other", section: "S", actions: [{ label: "Wait", run: never }] };
  const pages = new Pages({ clock, panels: [silent, other], summary: () => "", decisions: () => [] }, {});
  const user = new Visitor(serve(pages, () => "write"));
  t.regex((await user.open()).text, /1 thing needs attention List: no answer.* List no answer/);
  t.is((await user.open("List")).status, 503);
  t.regex(user.text, /List no answer Other No answer\./);
  t.regex(
    (await (await user.open("Other")).press("Wait a")).text,
    /no answer within 600 s\. The change may still/,
  );
  t.is(timers, 0);
});

test("invalid options are refused", (t) => {
  for (const options of [
    undefined,
    Promise.resolve(),
    { panels: [{}], authorize() {} },
    { authorize: "write" },
  ])
    t.throws(() => createConsole(options as never), { code: "CONSOLE_OPTION" });
});
