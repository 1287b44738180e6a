import { openCluster } from "@coterie/cluster";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { createConsole } from "../../src/index.ts";
import { slowSpellOf } from "../../src/panels/slow-spell.ts";
import { fail, visited } from "../support/clusters.ts";
import { oddName, prepareHistory } from "../support/prepared-history.ts";
import { Visitor } from "../support/visitor.ts";

test("history: the page says when a job was slow, and which times the node did not see [slow]", async (t) => {
  const directory = temporaryFolder(t);
  const yesterday = new Date(await prepareHistory(directory)).getUTCDate();
  await using cluster = await openCluster({ id: "a", directory, log: () => {} });
  const user = await new Visitor(createConsole(cluster, { authorize: () => "read" })).open();
  await user.follow("History");
  t.notRegex(user.text, /Slow (from|since)/);
  await user.follow("Last 7 days");
  const slow = new RegExp(
    `Until a worker [^.]+\\.[a-z ]+ Slow from \\w+ ${yesterday} \\w+ 14:00 to 16:30 UTC`,
  );
  t.regex(user.text, slow);
  t.regex(user.text, /The jobs named mails waited longest/);
  t.regex(user.text, /did not see the shaded times.{1,200} 09:00 to 15:00 UTC/);
  t.regex(user.rows[0], /^mails [\d,]+ 600 2.[12] min \w+ \d+ \w+ 16:00 UTC$/);
  t.regex((await user.follow("mails")).text, /14:30 to 15:00 UTC per minute 30 · in all 900/);
  await user.open("History", { "filter.period": "week", "filter.queue": oddName });
  t.notRegex(user.text, slow);
  t.true(user.text.includes(`The jobs named ${oddName},`) && !user.html.includes("<b>"));
});

test("history: a job shows at once, also with an unknown period or name in the address", async (t) => {
  const { cluster, user } = await visited(t);
  await fail(cluster, "mails", [1, 2]);
  await user.open("History", { "filter.period": "constructor" });
  t.regex(user.rows[0], /^mails 0 2 /);
  await user.open("History", { "filter.queue": "unknown" });
  t.like(user, { status: 200, rows: [] });
  t.notRegex(user.html, /NaN|Infinity|undefined/);
});

test("history: a slow spell needs a clear rise, and goes on through steps without jobs", (t) => {
  const none = undefined;
  t.is(slowSpellOf([none, none], 1_000), undefined);
  t.is(slowSpellOf([1, 1, 1, 900], 1_000), undefined);
  t.is(slowSpellOf([5_000, 6_000, 9_000], 1_000), undefined);
  t.like(slowSpellOf([2_000, 10, 10, 10, 3_000, none, 8_000, 1_000, none, 10], 1_000), {
    first: 4,
    last: 7,
    usualMs: 10,
    highestMs: 8_000,
  });
  t.like(slowSpellOf([10, 10, 10, 5_000, 5_000, 5_000, 5_000], 1_000), { first: 3, last: 6 });
});
