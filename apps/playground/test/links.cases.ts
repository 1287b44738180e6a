import { readFileSync } from "node:fs";
import { seededRandom } from "@coterie/host";
import test from "ava";
import { anchorsOf } from "../../../tools/ci/links.ts";
import { catalog } from "../src/catalog.ts";
import { type Action, formatLink, parseLink } from "../src/link.ts";
import { apart } from "../src/player/apart.ts";
import { stepsOf } from "../src/player/playback.ts";
import { progressOf } from "../src/recording.ts";
import { record } from "../src/run/record.ts";
import { setupsOf } from "./setups.ts";

const paxos = await setupsOf("paxos");
const open = async (hash: string) => await record(paxos, parseLink(hash));

test.serial(
  "a link with a story's actions repeats the story, and other actions or seeds give other digests",
  async (t) => {
    const { setup, seed, actions, digest, recording } = await open("#story=adopt");
    const again = await open(formatLink({ setup, seed, actions }));
    t.is(again.digest, digest);
    t.deepEqual(again.recording, { ...recording, captions: [] });
    t.not((await open(formatLink({ setup, seed: seed + 1, actions: actions.slice(0, 1) }))).digest, digest);
    t.not((await open(formatLink({ setup, seed, actions: actions.slice(0, -1) }))).digest, digest);
  },
);

test.serial(
  "dropping or delaying a message changes neither the past nor the message's position",
  async (t) => {
    const { recording } = await open("#actions=20200:propose:n1");
    const first = recording.messages[0]!;
    for (const verb of ["drop", "delay"]) {
      const changed = (await open(`#actions=20200:propose:n1,20600:${verb}:${first.id}`)).recording;
      const [message, ...others] = changed.messages.filter(({ sentAt }) => sentAt < 20_600);
      t.deepEqual(others, recording.messages.filter(({ sentAt }) => sentAt < 20_600).slice(1));
      t.true(Math.abs(progressOf(message!, 20_600) - progressOf(first, 20_600)) < 0.1);
      t.is(progressOf(message!, 23_000), progressOf(message!, 20_600));
      t.is(Math.round(message!.endAt), Math.round(verb === "drop" ? 20_600 : first.endAt + 5_000));
      t.is(message!.reach === 1, verb === "delay");
      t.is(message!.isDropped ?? false, verb === "drop");
    }
  },
);

test("dots on one link keep their distance, and stay on the link", (t) => {
  t.deepEqual(apart([0.3], 0.25), [0.3]);
  t.deepEqual(apart([0.1, 0.9], 0.25), [0.1, 0.9]);
  t.deepEqual(apart([0.5, 0.5], 0.25), [0.5, 0.75]);
  t.deepEqual(apart([1, 1], 0.25), [0.75, 1]);
  t.deepEqual(apart([0.5, 0.5, 0.5], 0.75), [0, 0.5, 1]);
});

test.serial("steps reach each arrival and each caption", async (t) => {
  const { recording } = await open("#story=compete");
  const steps = stepsOf(recording);
  for (const { at } of recording.captions) t.true(steps.includes(at));
  for (const { endAt } of recording.messages) t.true(steps.some((at) => at >= endAt && at < endAt + 60));
});

test.serial("a damaged link says what is wrong", async (t) => {
  const damaged: Record<string, RegExp> = {
    "#seed=abc": /the seed must be a whole number.*"abc"/,
    "#seed=1&at=-5": /the time must be/,
    "#faults=all": /must be one of none, network, crashes, disks, but is "all"/,
    "#story=alone&faults=network": /names a story, and also/,
    "#sed=1": /unknown part "sed"/,
    "#story=nothing": /no story "nothing"/,
    "#setup=__proto__": /no setup "__proto__"/,
    "#story=alone&seed=2": /names a story, and also/,
    "#actions=20200": /"20200" is incomplete/,
    "#actions=20200:cras": /"cras" is not possible/,
    "#actions=20200:crash:n9": /"crash n9" is not possible/,
    "#actions=20200:propose": /"propose" is not possible/,
    "#actions=20200:cut:n1:n1": /not possible/,
    "#actions=20200:drop:1": /"drop 1" is not possible at 20200 ms/,
    "#actions=20200:propose:n1,25000:drop:2": /"drop 2" is not possible at 25000 ms/,
    "#actions=20300:crash:n1,20200:crash:n2": /in the order of time/,
    "#actions=999999:crash:n1": /from 20000 to 80000 ms/,
    [`#actions=${"20200:crash:n1,".repeat(201)}`]: /more than 200 actions/,
  };
  for (const [hash, message] of Object.entries(damaged))
    await t.throwsAsync(open(hash), { name: "LinkError", message }, hash);
});

for (const { name } of catalog)
  test.serial(`no node of the page ${name} fails, whatever the reader does [slow]`, async (t) => {
    const setups = await setupsOf(name);
    for (const { name: setup, groups, commands, fromMs } of setups) {
      const random = seededRandom(process.env.SEED ?? setup);
      const pick = <Item>(items: readonly Item[]): Item => items[random.between(0, items.length - 1)]!;
      const actions = Array.from({ length: 40 }, (_, i): Action => {
        const [at, ids, command] = [
          fromMs + i * 600,
          groups.flatMap(({ nodes }) => nodes),
          commands[0] && pick(commands),
        ];
        if (i % 2 === 1 || !command)
          return { at, verb: pick(["crash", "restart", "restart", "cut", "heal"]), args: [pick(ids)] };
        return { at, verb: command.verb, args: command.isJoint ? [] : [pick(command.nodes ?? ids)] };
      });
      const { recording, topics } = await record(setups, { setup, actions });
      const { frames, messages } = recording;
      t.is(
        messages.find(({ topic }) => !topics.includes(topic)),
        undefined,
        "each topic has a colour",
      );
      // Textbook 3PC is unsafe, and a Chord ring may be wrong until it is repaired.
      const expected = /^Textbook 3PC|until the ring is repaired/;
      t.deepEqual(
        frames.find(({ verdict }) => !verdict.ok && !expected.test(verdict.text))?.verdict,
        undefined,
        setup,
      );
    }
  });

test("the README has a section for each page, to which other pages link", (t) => {
  const anchors = anchorsOf(readFileSync(new URL("../README.md", import.meta.url), "utf8"));
  for (const { name } of catalog) t.true(anchors.has(name), name);
});
