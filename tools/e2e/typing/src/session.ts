import { chromium, chromiumFlags } from "@coterie/browser";
import { type Random, seededRandom } from "@coterie/node-kit";
import { chromium as launcher } from "playwright-core";
import type { Node } from "prosemirror-model";
import { pick } from "./chance.ts";
import { check } from "./check.ts";
import { type Action, Person, type Round } from "./person.ts";
import { FaultyServer } from "./server.ts";
import { call, eventually, notifyOnline } from "./tab.ts";
import { blocksOf, schema } from "./words.ts";

export interface SessionOptions {
  readonly seed: number;
  /** Called before each round with the number of rounds so far. */
  readonly continues: (rounds: number) => boolean;
  /** Gets each action, and the document after each round. */
  readonly log: (line: string) => void;
}

export interface Outcome {
  /** The faults of the first round that had any. */
  readonly faults: readonly string[];
  readonly rounds: number;
  /** The number of typed words, and how many of them were in a tab that was closed while it was neither kept nor stored. */
  readonly words: number;
  readonly wordsAtRisk: number;
}

const titles = ["S1 ", "S2 ", "S3 "];
/** The actions of each person in a round. */
const ACTIONS = 15;
const WORDS_MAX = 150;

/** Lets two people edit in rounds. After each round, all tabs connect, and the document is compared with what the people did. */
export async function runSession({ seed, continues, log }: SessionOptions): Promise<Outcome> {
  const random = seededRandom(seed);
  let number = 0;
  const nextNumber = (): number => ++number;
  const line = (start: string): Node =>
    schema.node("paragraph", null, schema.text(`${start}W${nextNumber()} `));
  let document = schema.node(
    "doc",
    null,
    titles.flatMap((title) => [line(title), line(""), line("")]),
  );
  await using server = await FaultyServer.start(document);
  await using launched = await launcher.launch({ executablePath: chromium!, args: [...chromiumFlags] });
  const faults: string[] = [];
  const people: Person[] = [];
  for (const name of ["ann", "bob"]) {
    const browser = await launched.newContext({ viewport: { width: 400, height: 200 } });
    browser.setDefaultTimeout(120_000);
    const fault = (line: string): void => void faults.push(line);
    people.push(new Person(name, { browser, server, random: random.fork(name), nextNumber, log, fault }));
  }
  await Promise.all(people.map((person) => person.openTab()));

  let [rounds, words, wordsAtRisk] = [0, 0, 0];
  while (faults.length === 0 && continues(rounds)) {
    const before = blocksOf(document);
    const reshaped = pick(random, titles);
    const other = pick(
      random,
      titles.filter((title) => title !== reshaped),
    );
    const round: Round = { reshaped, other, isLong: before.flat().length > WORDS_MAX };
    await interleave(
      random,
      people.map((person) => work(person, round)),
    );
    await Promise.all(people.map((person) => person.heal()));
    faults.push(...(await converge(server, people)));
    document = await server.read();
    log(`after round ${++rounds}: ${document}`);
    const edits = (await Promise.all(people.map((person) => person.takeEdits()))).flat();
    faults.push(...check(before, edits, blocksOf(document)));
    for (const edit of edits) {
      if (edit.kind !== "typed") continue;
      words += edit.words.length;
      if (edit.mayBeLost) wordsAtRisk += edit.words.length;
    }
  }
  return { faults, rounds, words, wordsAtRisk };
}

async function* work(person: Person, round: Round): Action {
  for (let action = 0; action < ACTIONS; action++) yield* person.act(round);
  yield* person.stopRefusing(round);
}

async function interleave(random: Random, actions: Action[]): Promise<void> {
  while (actions.length > 0) {
    const index = random.between(0, actions.length - 1);
    if ((await actions[index]!.next()).done) actions.splice(index, 1);
  }
}

/** Waits until every tab is stored and shows the server's document. Returns the differences if that does not happen. */
async function converge(server: FaultyServer, people: readonly Person[]): Promise<string[]> {
  let differences: string[] = [];
  await eventually(async () => {
    const stored = String(await server.read());
    differences = [];
    for (const { name, tabs } of people)
      for (const page of tabs) {
        const { status, error, document } = await call(page, "shown");
        if (!status.isConnected) await notifyOnline(page);
        if (!status.isConnected || !status.isStored || !status.isKept)
          differences.push(`${name}'s status stays ${JSON.stringify(status)} ${error}`);
        if (document !== stored)
          differences.push(`${name} does not see the server's document, but ${document}`);
      }
    return differences.length === 0;
  });
  return differences;
}
