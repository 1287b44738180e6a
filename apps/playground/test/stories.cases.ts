// Plays each story, and compares the recording with what the captions say.
import test, { type ExecutionContext } from "ava";
import { catalog } from "../src/catalog.ts";
import { residueOf } from "../src/pages/gossip.ts";
import { frameAt, isInTransit, type Panel } from "../src/recording.ts";
import { record } from "../src/run/record.ts";
import { setupsOf } from "./setups.ts";

/** What the reader sees at each caption, numbered from 1. */
async function play(page: string, story: string) {
  const { recording } = await record(await setupsOf(page), { story });
  const seen = (number: number) => {
    const { at, text } = recording.captions[number - 1]!;
    const frame = frameAt(recording, at);
    const states = (ids: string) => ids.split(" ").map((id) => frame.looks[id]!.state);
    const rows = (index = 0) =>
      (frame.panels[index] as Extract<Panel, { kind: "table" }>).rows.map((row) =>
        row.map((cell) => cell.text ?? cell),
      );
    const sent = recording.messages.filter(({ sentAt }) => sentAt <= at);
    const events = recording.marks.filter((mark) => mark.at <= at).map(({ node, text }) => `${node} ${text}`);
    return {
      ...frame,
      text,
      states,
      rows,
      sent,
      events,
      inTransit: sent.filter((one) => isInTransit(one, at)),
    };
  };
  return Object.assign(seen, { recording });
}

type Caption = Awaited<ReturnType<typeof play>>;

const logs = ({ states }: ReturnType<Caption>): string[] =>
  states("n1 n2 n3 n4 n5")
    .map(({ log, commitIndex }) => log.map(({ what }, i) => (i < commitIndex ? what : `(${what})`)).join(" "))
    .sort();
const times = <Value>(count: number, value: Value): Value[] => Array(count).fill(value);
const steps = ({ states }: ReturnType<Caption>, ids: string): string[] =>
  states(ids).map(({ transaction }) => transaction);
const reached = ({ looks }: ReturnType<Caption>, prefix: string): number =>
  Object.entries(looks).filter(
    ([id, { state }]) => id.startsWith(prefix) && (state.version ?? state.heard) > 0,
  ).length;
const percents = (row: string[]): number[] => row.slice(1).map((cell) => Number.parseInt(cell, 10));
const named = ({ text }: ReturnType<Caption>): string[] => text.match(/n\d/g)!;
const flights = ({ inTransit }: ReturnType<Caption>, what: string): string[] =>
  inTransit
    .filter((one) => one.what === what)
    .map(({ from, to }) => `${from}>${to}`)
    .sort();

const claims: Record<string, (t: ExecutionContext, at: Caption) => void> = {
  "raft election"(t, at) {
    const { from, sentAt } = at(2).sent.find(({ topic }) => topic === "elections")!;
    const { looks } = frameAt(at.recording, sentAt - 1);
    t.true(Math.abs(looks[from]!.timer!.to - sentAt) <= 1, "the election begins when the timer expires");
    t.true(Object.values(looks).every(({ timer }) => timer!.to >= looks[from]!.timer!.to));
    for (const { role, timer } of Object.values(at(6).looks))
      t.true(role === "leader" ? timer === undefined : timer!.from > sentAt);
    const refused = at(3).sent.filter(({ what }) => what === "refuses the pre-vote");
    for (const { to } of refused) t.regex(at(3).text, new RegExp(`pre-vote of ${to}`));
    t.is(/pre-vote/.test(at(3).text), refused.length > 0);
    t.false(
      at(6).sent.some(({ topic }) => topic === "clients"),
      "the leader receives the only write itself",
    );
    t.deepEqual(logs(at(4)), [...times(4, "no-op"), "no-op (x=1)"]);
    t.is(logs(at(5)).filter((log) => log === "no-op x=1").length, 1);
    t.deepEqual(logs(at(6)), times(5, "no-op x=1"));
  },
  "raft crash"(t, at) {
    t.deepEqual(logs(at(2)), times(5, "no-op x=1"));
    t.is(logs(at(4)).filter((log) => !log.includes("x=2")).length, 1);
    t.deepEqual(logs(at(5)), times(5, "no-op x=1 no-op x=2"));
  },
  "raft discard"(t, at) {
    t.deepEqual(logs(at(3)), ["no-op (x=1)", ...times(4, "no-op no-op x=2")]);
    t.deepEqual(logs(at(4)), times(5, "no-op no-op x=2"));
    const events = at(5).events.join("\n");
    t.regex(events, /discards the uncommitted entry x=1[\s\S]*answers the read: x=2/);
    t.regex(events, /the client gives up, but the write may still commit/);
    t.notRegex(events, /confirms the write x=1/);
    t.regex(at(5).verdict.text, /is linearizable/);
  },
  "raft members"(t, at) {
    const having = (caption: number, what: string, key: "stored" | "committed"): string[] =>
      ["n1", "n2", "n3", "n4"].filter((id) => {
        const [{ log, commitIndex }] = at(caption).states(id);
        return log.slice(0, key === "stored" ? undefined : commitIndex).some((entry) => entry.what === what);
      });
    const members = (caption: number): string[] =>
      at(caption)
        .rows(1)
        .map((row) => row.slice(1).join("/"));
    t.deepEqual(members(1), [...times(3, "n1 n2 n3//2 of 3"), "//"]);
    t.is(at(2).looks[named(at(2))[0]!]!.role, "leader");
    t.deepEqual(having(2, "x=1", "committed"), ["n1", "n2", "n3"]);
    t.deepEqual(at(2).states("n4")[0].log, []);
    t.is(having(3, "x=1", "committed").length, 4);
    const toLearner = at(3).sent.flatMap(({ to, what }) => (to === "n4" ? what : []));
    t.true(toLearner.includes("a part of a snapshot"));
    t.notRegex(toLearner.join("\n"), /append.*x=1/);
    const { rows } = at(3).panels[0] as Extract<Panel, { kind: "logs" }>;
    t.deepEqual(
      rows.map(({ squares }) => squares[1]!.text),
      [...times(3, "x=1"), "snapshot"],
    );
    t.deepEqual(members(3), times(4, "n1 n2 n3/n4/2 of 3"));
    t.deepEqual(members(4), times(4, "n1 n2 n3 n4//3 of 4"));
    t.deepEqual(having(5, "x=2", "stored"), named(at(5)).sort());
    t.true(at(5).sent.some(({ what }) => what === "stored up to entry 5"));
    t.deepEqual(flights(at(5), "stored up to entry 5"), [], "the leader has the answer");
    t.deepEqual(having(5, "x=2", "committed"), []);
    t.is(having(6, "x=2", "committed").length, 4);
    const rest = named(at(7)).slice(0, 3).join(" ");
    t.deepEqual(members(7).sort(), [...times(3, `${rest}//2 of 3`), "n1 n2 n3 n4//3 of 4"].sort());
    t.deepEqual(having(8, "x=3", "committed"), named(at(8)));
    t.is(at(8).events.filter((event) => /n[123] crashes/.test(event)).length, 2);
  },
  "swim suspicion"(t, at) {
    const [prober, one, other, target] = named(at(3)) as [string, string, string, string];
    const belief = (caption: number, id: string) => at(caption).states(id)[0][target];
    const holding = (caption: number, state: string): string[] =>
      Object.keys(at(caption).looks).filter((id) => belief(caption, id).state === state);
    const dropped = (caption: number): string[] =>
      at(caption)
        .sent.flatMap(({ isDropped, what, from, to }) => (isDropped ? `${what} ${from}>${to}` : []))
        .sort();
    const [first, second] = at(3).sent.filter(({ from, what }) => from === target && what === "ping");
    t.is(Math.round((second!.sentAt - first!.sentAt) / 100), 20);
    t.deepEqual(dropped(2), [`ping ${prober}>${target}`]);
    t.deepEqual(flights(at(3), `please ping ${target}`), [`${prober}>${one}`, `${prober}>${other}`]);
    t.deepEqual(dropped(4), [prober, one, other].map((id) => `ping ${id}>${target}`).sort());
    t.deepEqual([holding(3, "suspect"), holding(4, "suspect")], [[], [prober]]);
    t.true(at(5).sent.some(({ from, what }) => from === prober && what.includes(`${target} is suspect`)));
    t.is(belief(5, target).incarnation, belief(4, target).incarnation + 1);
    t.regex(at(5).events.at(-1)!, new RegExp(`^${target} refutes`));
    t.is(holding(6, "alive").length, 5);
    t.notRegex(at(7).events.join(), /as failed/);
    t.true(at(7).events.includes(`${target} crashes`));
    t.deepEqual(holding(7, "suspect"), [named(at(7))[0]]);
    t.is(holding(8, "failed").length, 4);
    t.regex(at(7).verdict.text, /unsure or wrong/);
    t.regex(at(8).verdict.text, /knows which nodes run/);
  },
  "swim detour"(t, at) {
    const [prober, one, other, target] = named(at(2));
    t.deepEqual(at(1).cuts, [[prober, target].sort().join(" ")]);
    t.deepEqual(flights(at(2), `please ping ${target}`), [`${prober}>${one}`, `${prober}>${other}`]);
    for (const helper of [one, other]) t.true(flights(at(3), "ack").includes(`${helper}>${prober}`));
    t.false(at.recording.marks.some(({ text }) => text.startsWith("suspects")));
  },
  "paxos alone"(t, at) {
    t.deepEqual(
      at(2).inTransit.map(({ what }) => what),
      times(4, "prepare 1.n1"),
    );
    t.deepEqual(
      at(4)
        .rows()
        .map((row) => row[3]),
      times(5, "red"),
    );
  },
  "paxos compete"(t, at) {
    t.true(at(3).inTransit.filter(({ what }) => what === "refused: has promised 2.n5").length >= 3);
    t.true(at(4).events.includes("n1 answers its caller: blue"));
  },
  "paxos adopt"(t, at) {
    const reports = at(2).sent.filter(({ what }) => what.startsWith("accepted"));
    t.deepEqual(new Set(reports.map(({ from }) => from)), new Set(["n1", "n2", "n4"]));
    t.true(reports.every(({ isDropped }) => isDropped));
    t.deepEqual(
      at(2)
        .rows()
        .map((row) => row[2] + row[3]),
      ["red in 1.n1", "red in 1.n1", "", "red in 1.n1", ""],
    );
    t.false(at(5).sent.some(({ what }) => what.includes("blue")));
    t.deepEqual(
      at(5)
        .states("n2 n3 n5")
        .map(({ chosen }) => chosen),
      times(3, "red"),
    );
  },
  "commit blocks"(t, at) {
    t.deepEqual(at(5).states("a1 a2 a3"), times(3, { transaction: "prepared", holdsLock: true }));
    t.deepEqual(steps(at(4), "b1 b2 b3"), times(3, "aborted"));
    t.deepEqual(steps(at(6), "a1 a2 a3"), times(3, "aborted"));
  },
  "commit guess"(t, at) {
    t.deepEqual(steps(at(4), "a1 a2 a3 b1 b2 b3"), [...times(3, "prepared"), ...times(3, "aborted")]);
    t.deepEqual(steps(at(5), "a1 a2 a3"), times(3, "committed"));
  },
  "commit partition"(t, at) {
    t.true(at(3).verdict.ok);
    t.deepEqual(
      steps(
        at(3),
        at(3)
          .text.split(" have committed")[0]!
          .match(/[ab]\d/g)!
          .join(" "),
      ),
      times(4, "committed"),
    );
    t.deepEqual(steps(at(3), "A B"), times(2, "committing"));
    t.deepEqual(steps(at(4), "a1 a3 b1 b3"), ["committed", "aborted", "committed", "prepared"]);
    t.like(at(4).verdict, {
      ok: false,
      text: "Textbook 3PC is not atomic: a1 and a2 committed, but a3 aborted.",
    });
    t.deepEqual(steps(at(5), "b1 b2 b3"), times(3, "committed"));
  },
  "gossip anti-entropy"(t, at) {
    t.deepEqual(
      ["a", "b", "c"].map((prefix) => reached(at(1), prefix)),
      [1, 1, 1],
    );
    t.deepEqual(
      ["a", "b", "c"].map((prefix) => reached(at(2), prefix) === 16),
      [false, false, true],
    );
    t.deepEqual(
      ["a", "b"].map((prefix) => reached(at(3), prefix) === 16),
      [false, true],
    );
    t.false(at(4).sent.some(({ body }) => body.includes("rumors")));
  },
  "gossip away"(t, at) {
    t.deepEqual([reached(at(2), ""), reached(at(3), "")], [45, 48]);
  },
  "gossip rumors"(t, at) {
    t.true(reached(at(3), "a") < reached(at(3), "b") && reached(at(3), "b") < reached(at(3), "c"));
    t.deepEqual(
      [1, 4].map((k) => Math.round(residueOf(k) * 10_000)),
      [2_032, 70],
    );
  },
  "clocks chain"(t, at) {
    t.deepEqual(
      at(4)
        .rows()
        .map((row) => row[1]),
      ["[1,0,0]", "[1,1,0]", "[1,2,0]", "[1,2,1]"],
    );
    t.is(at(4).rows()[0]![2], "happened before");
  },
  "clocks concurrent"(t, at) {
    t.deepEqual(at(2).rows()[0], ["ann works", "[1,0,0]", "is concurrent"]);
    t.deepEqual(
      at(3)
        .rows()
        .map((row) => row[2]),
      [...times(5, "happened before"), "the latest"],
    );
    t.is(at(3).looks.bob!.role, "[2,2,2]");
  },
  "clocks delivery"(t, at) {
    t.deepEqual(at(3).states("cy"), [{ shown: [], waiting: 1 }]);
    t.deepEqual(at(4).states("cy"), [{ shown: ["post 1", "post 2"], waiting: 0 }]);
  },
  "crdts counter"(t, at) {
    t.deepEqual(
      [2, 3].map((i) =>
        at(i)
          .rows()
          .map((row) => row[1]),
      ),
      [times(3, "2"), times(3, "4")],
    );
  },
  "crdts set"(t, at) {
    t.deepEqual(
      [2, 3].map((i) =>
        at(i)
          .rows()
          .map((row) => row[2]),
      ),
      [["empty", "empty", "milk"], times(3, "milk")],
    );
  },
  "crdts text"(t, at) {
    t.deepEqual(
      at(2)
        .rows()
        .map((row) => row[3]),
      ["a big car", "a new car", "a red car"],
    );
    t.deepEqual(
      at(3)
        .rows()
        .map((row) => row[3]),
      times(3, "a big new red car"),
    );
  },
  "hashing failure"(t, at) {
    const gainers = (method: number): number =>
      percents(at(2).rows()[method]!)
        .slice(0, 5)
        .filter((share, i) => share > percents(at(1).rows()[method]!)[i]!).length;
    t.deepEqual([gainers(0), gainers(1)], [2, 4]);
    const { marks, captions } = at.recording;
    const restart = marks.findLast(({ node, text }) => node === "s3" && /starts/.test(text))!;
    t.true(restart.at > captions[1]!.at + 1_000, "s3 is still down while the reader looks at its keys");
    t.deepEqual(
      at(3)
        .rows()
        .map((row) => row.slice(0, 6)),
      at(1)
        .rows()
        .map((row) => row.slice(0, 6)),
    );
  },
  "hashing points"(t, at) {
    const [before, after] = [1, 2].map((i) => percents(at(i).rows()[0]!).slice(0, 5));
    t.true(before!.every((share) => Math.abs(share - 20) <= 4));
    t.is(after!.filter((share, i) => share > before![i]!).length, 4);
  },
  "chord lookup"(t, at) {
    t.deepEqual(at(3).rows(), [["plum", "ned → roy → wes → zed", "noa"]]);
    t.is(at(3).arrows!.length, 4);
  },
  "chord repair"(t, at) {
    t.is(at(3).rows()[0]![2], "dee");
  },
  "chord multicast"(t, at) {
    const arrows = at(2).arrows!;
    const roots = arrows.filter(({ from }) => !arrows.some(({ to }) => to === from)).map(({ from }) => from);
    t.deepEqual([...new Set(roots)], [/root is (\w+)/.exec(at(2).text)![1]]);
    t.deepEqual(
      at(3)
        .rows()
        .map((row) => row[2]),
      times(5, "1"),
    );
  },
};

for (const { name: page } of catalog)
  for (const { name: story } of (await setupsOf(page)).flatMap(({ stories }) => stories))
    test.serial(`the story ${page} ${story} shows what its captions say`, async (t) => {
      const at = await play(page, story);
      claims[`${page} ${story}`]!(t, at);
      const { frames, captions, messages } = at.recording;
      t.deepEqual(
        messages.filter(({ topic }) => topic === "unknown").map(({ what }) => what),
        [],
        "the page knows each message",
      );
      t.is(
        frames.every(({ verdict }) => verdict.ok),
        story !== "partition",
      );
      t.true(
        captions.every((caption, i) => i === 0 || caption.at > captions[i - 1]!.at),
        "the player can stop at each caption",
      );
    });

test.serial(
  "the participants of 2PC cannot tell the story that aborts from the story that commits [slow]",
  async (t) => {
    const [aborts, commits] = [(await play("commit", "blocks"))(5), (await play("commit", "guess"))(4)];
    const heard = ({ sent }: typeof aborts): string[] =>
      sent
        .filter(({ to, reach }) => /^a/.test(to) && reach === 1)
        .map(({ from, to, what }) => `${from} ${to} ${what}`)
        .sort();
    t.true(heard(aborts).length > 6);
    t.deepEqual(heard(commits), heard(aborts));
  },
);
