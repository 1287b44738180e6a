import type { Random } from "@coterie/node-kit";
import type { BrowserContext, Page } from "playwright-core";
import { happens, pick } from "./chance.ts";
import type { Plan } from "./page/observer.ts";
import type { FaultyServer } from "./server.ts";
import { call, eventually, notifyOnline } from "./tab.ts";
import type { Edit } from "./words.ts";

/** The sections in which people work during a round. They split and join paragraphs only in `reshaped`. */
export interface Round {
  readonly reshaped: string;
  readonly other: string;
  /** Whether the document is so long that people delete more. */
  readonly isLong: boolean;
}

export interface Surroundings {
  readonly browser: BrowserContext;
  readonly server: FaultyServer;
  readonly random: Random;
  readonly nextNumber: () => number;
  readonly log: (line: string) => void;
  readonly fault: (line: string) => void;
}

/** Yields after each key, so that the other person's keys come in between. */
export type Action = AsyncGenerator<void, void>;

const formats = { heading: "h", paragraph: "g", quote: "q", list: "l", indent: "k", lift: "j", bold: "b" };

/** A person with one browser and one or two tabs. */
export class Person {
  readonly name: string;
  readonly tabs: Page[] = [];
  readonly #world: Surroundings;
  readonly #edits: Edit[] = [];
  readonly #refusing = new Set<Page>();
  #visits = 0;

  constructor(name: string, world: Surroundings) {
    this.name = name;
    this.#world = world;
  }

  async openTab(): Promise<void> {
    const page = await this.#world.browser.newPage();
    page.on("pageerror", ({ stack, message }) =>
      this.#world.fault(`${this.name}'s page: ${stack || message}`),
    );
    this.tabs.unshift(page);
    await this.#load(page);
  }

  /** Does one thing at random. */
  async *act(round: Round): Action {
    const { random, server } = this.#world;
    const title = happens(random, 0.5) ? round.reshaped : round.other;
    // People often work at the end of a section, so they meet there.
    const place = { title, at: happens(random, 0.3) ? 0.999 : random.float() };
    const range = { ...place, length: random.between(1, 4), mayReshape: title === round.reshaped };
    const reshaping = { ...place, title: round.reshaped };
    const [format, key] = pick(random, Object.entries(formats));
    const choices: [weight: number, act: () => Action | Promise<void>][] = [
      [30, () => this.#type({ kind: "type", ...place })],
      [4, () => this.#type({ kind: "replace", ...range })],
      [round.isLong ? 40 : 8, () => this.#press("delete", { kind: "delete", ...range }, "Backspace")],
      [7, () => this.#press("split", { kind: "split", ...reshaping }, "Enter")],
      [6, () => this.#press("join", { kind: "join", ...reshaping }, "Backspace")],
      [14, () => this.#press(format, { kind: "format", ...range }, `Control+${key}`)],
      [7, () => this.#press("undo", { kind: "undo", ...place }, "Control+z")],
      [3, () => this.#press("redo", { kind: "undo", ...place }, "Control+y")],
      [3, () => this.#refuse()],
      [3, () => this.#do("stall", () => server.stall(this.name))],
      [4, () => this.#do("cut", () => server.cut(this.name))],
      [6, () => this.#do("heal", () => this.heal())],
      [2, () => this.#do("reload", () => this.#reload())],
      [3, () => this.#typeOfflineAndReload({ kind: "type", ...place })],
      [3, () => this.#changeTab()],
      [1, () => this.#do("restart", () => server.restart().then(() => this.heal()))],
    ];
    let left = random.between(0, choices.reduce((sum, [weight]) => sum + weight, 0) - 1);
    for (const [weight, act] of choices) {
      left -= weight;
      if (left >= 0) continue;
      const action = act();
      return action instanceof Promise ? await action : yield* action;
    }
  }

  async heal(): Promise<void> {
    this.#world.server.heal(this.name);
    await Promise.all(this.tabs.map(notifyOnline));
  }

  /** Lets the plugins accept the other person's words again. An editor catches up at its next change. */
  async *stopRefusing({ other }: Round): Action {
    for (const page of this.#refusing) {
      this.tabs.unshift(...this.tabs.splice(this.tabs.indexOf(page), 1));
      await this.#do("accept", () => call(page, "refuse", "!"));
      yield* this.#type({ kind: "type", title: other, at: 0 });
    }
    this.#refusing.clear();
  }

  /** Returns the edits since the last call. */
  async takeEdits(): Promise<Edit[]> {
    const open = await Promise.all(this.tabs.map((page) => call(page, "takeEdits")));
    return [...this.#edits.splice(0), ...open.flat().map((edit) => ({ ...edit, mayBeLost: false }))];
  }

  get #page(): Page {
    return this.tabs[0]!;
  }

  async #do(name: string, act: () => void | Promise<void>): Promise<void> {
    this.#world.log(`${this.name} ${name}`);
    await act();
  }

  async *#type(plan: Plan): Action {
    const { random, nextNumber } = this.#world;
    const letter = this.name[0]!.toUpperCase();
    const words = Array.from({ length: random.between(1, 2) }, () => `${letter}${nextNumber()} `);
    const completion = happens(random, 0.15) ? { completion: `P${nextNumber()} ` } : {};
    const keys = [...words.join("")].flatMap((key) => {
      if (!/\d/.test(key) || happens(random, 0.85)) return key;
      // A typo that the person corrects, or a character that a plugin refuses.
      return happens(random, 0.7) ? [key, key, "Backspace"] : [key, "!"];
    });
    const typed = keys.join("").replaceAll("Backspace", "⌫") + (completion.completion ?? "");
    yield* this.#press(`${plan.kind} "${typed}"`, { ...plan, words, ...completion }, ...keys);
  }

  async *#press(name: string, plan: Plan, ...keys: string[]): Action {
    const page = this.#page;
    const place = await call(page, "prepare", plan);
    this.#world.log(`${this.name} ${name} in ${plan.title}${place ?? "has no place"}`);
    // The number of steps does not depend on the page, so that a seed always gives the same order of keys.
    let isAbandoned = place === undefined;
    for (const [index, key] of keys.entries()) {
      yield;
      if (isAbandoned) continue;
      await page.keyboard.press(key);
      if (index === 0 && plan.kind === "replace") isAbandoned = await call(page, "isAbandoned");
    }
  }

  /** After this, only the browser's copy or a second tab has the words. */
  async *#typeOfflineAndReload(plan: Plan): Action {
    await this.#do("cut", () => this.#world.server.cut(this.name));
    yield* this.#type(plan);
    await this.#do("reload", () => this.#reload());
  }

  /** Lets a plugin refuse the other person's words for the rest of the round. */
  #refuse(): Promise<void> {
    this.#refusing.add(this.#page);
    return this.#do("refuse", () => call(this.#page, "refuse", this.name === "ann" ? "!B" : "!A"));
  }

  async #changeTab(): Promise<void> {
    if (this.tabs.length === 1) return this.#do("open-tab", () => this.openTab());
    if (happens(this.#world.random, 0.7)) return this.#do("switch-tab", () => void this.tabs.reverse());
    await this.#do("close-tab", () => this.#leave());
    await this.tabs.shift()!.close();
  }

  async #reload(): Promise<void> {
    await this.#leave();
    await this.#load(this.#page);
  }

  /** Collects the edits of a page that is about to end. Half of the time, the person first waits for a safe status. */
  async #leave(): Promise<void> {
    const page = this.#page;
    if (happens(this.#world.random, 0.5) && !(await eventually(() => call(page, "isSafe"))))
      this.#world.fault(`${this.name}'s changes are never kept or stored`);
    this.#edits.push(...(await call(page, "takeEdits")));
    this.#refusing.delete(page);
  }

  async #load(page: Page): Promise<void> {
    await page.goto(
      `${this.#world.server.address}?person=${this.name}&replica=${this.name}${++this.#visits}`,
    );
    const isShown = (): Promise<boolean> =>
      page.evaluate(() => document.querySelector(".ProseMirror")?.textContent.includes("S1") === true);
    if (!(await eventually(isShown)))
      throw new Error(`${this.name}'s page does not show the document after loading.`);
    // The first visit's copy must be complete before the person can go offline and open the document again.
    if (this.#visits === 1) await eventually(async () => (await call(page, "shown")).status.isKept);
  }
}
