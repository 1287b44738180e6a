import test from "ava";
import { formatLink, parseLink } from "../src/link.ts";
import { frameAt, type Recording } from "../src/recording.ts";
import { record } from "../src/run/record.ts";
import type { Setup } from "../src/run/setup.ts";
import { setupsOf } from "./setups.ts";

const paxos = await setupsOf("paxos");
const open = (hash: string, setups = paxos) => record(setups, parseLink(hash));
const eventsOf = ({ marks }: Recording): string =>
  marks.map(({ node, text }) => `${node ?? ""} ${text}`).join("\n");

test.serial("faults of disks reach Raft's journal [slow]", async (t) => {
  const raft = await setupsOf("raft");
  // A fault hits whichever write comes next, such as a vote. So one run may not show each of these.
  let unseen = [
    /(n\d) loses power.* is lost[\s\S]*\1 does not find the entry/,
    /(n\d) loses power.* is torn[\s\S]*\1 starts/,
    /disk of (n\d) fails to sync[\s\S]*\1 stops itself[\s\S]*\1 starts[\s\S]*confirms the write/,
    /needs a second for each sync/,
  ];
  for (let seed = 1; seed <= 10 && unseen.length > 0; seed++) {
    const { recording } = await open(`#seed=${seed}&faults=disks`, raft);
    const events = eventsOf(recording);
    unseen = unseen.filter((pattern) => !pattern.test(events));
    t.deepEqual(
      recording.messages.filter(({ topic }) => topic === "unknown"),
      [],
    );
    const { verdict, looks } = recording.frames.at(-1)!;
    t.regex(verdict.text, /is linearizable/, `seed ${seed}`);
    t.is(new Set(Object.values(looks).map(({ state }) => JSON.stringify(state.log))).size, 1, `seed ${seed}`);
  }
  t.deepEqual(unseen, []);
});

test.serial("a link repeats its faults, and an action changes nothing before it", async (t) => {
  const { setup, seed, faults, digest, recording } = await open("#seed=2&faults=disks");
  t.is((await open(formatLink({ setup, seed, faults }))).digest, digest);
  t.regex(eventsOf(recording), /is chosen[\s\S]*Choice 2 begins[\s\S]*is chosen/);
  const past = ({ marks }: Recording) => marks.filter(({ at }) => at < 30_000);
  t.deepEqual(past((await open("#seed=2&faults=disks&actions=30000:cut:n1")).recording), past(recording));
  t.notRegex(eventsOf((await open("#seed=2&faults=network")).recording), /crashes|paused|disk/);
  t.is((await open("#seed=2&faults=none")).digest, (await open("#seed=2")).digest);
});

test.serial("the end of a fault does not undo the reader's actions", async (t) => {
  const { recording } = await open("#faults=crashes&actions=20200:crash:n1,20200:cut:n2");
  t.notRegex(eventsOf(recording), /n1 starts/);
  t.is(recording.frames.at(-1)!.cuts.length, 4);
});

test.serial("the reader can heal a link that a fault has cut", async (t) => {
  const { at, cuts } = (await open("#faults=network")).recording.frames.find(({ cuts }) => cuts.length > 0)!;
  const { recording } = await open(
    `#faults=network&actions=${Math.ceil(at)}:heal:${cuts[0]!.replace(" ", ":")}`,
  );
  t.deepEqual(frameAt(recording, at + 2).cuts, cuts.slice(1));
});

test.serial("the checker reports a node that stops without a fault of its disk", async (t) => {
  const failing: Setup = {
    ...paxos[0]!,
    create: (context) => ({
      ...paxos[0]!.create(context),
      perform: (_, { host }) => host.fail(new Error("a bug")),
    }),
  };
  t.regex(
    (await open("#faults=disks", [failing])).recording.frames.at(-1)!.verdict.text,
    /has failed.*a bug/,
  );
});

test.serial("a page without disks does not offer their faults", async (t) => {
  const clocks = await setupsOf("clocks");
  t.deepEqual(
    (await open("", clocks)).faultLevels.map(({ name }) => name),
    ["none", "network", "crashes"],
  );
  await t.throwsAsync(open("#faults=disks", clocks), { name: "LinkError", message: /faults of disks/ });
});
