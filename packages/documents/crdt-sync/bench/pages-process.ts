// A process with many pages, each on its own WebSocket.
import { setTimeout as sleep } from "node:timers/promises";
import { serve } from "@coterie/bench";
import { contenderOf, nameOf, type Page } from "./contenders/contender.ts";

export type PagesOrder =
  | {
      readonly do: "open";
      readonly port: number;
      readonly from: number;
      readonly to: number;
      /** Whether each document gets a second page, at which the delay of edits is measured. */
      readonly isWatched: boolean;
    }
  | { readonly do: "type"; readonly keysPerSecond: number; readonly seconds: number }
  | { readonly do: "characters" };

/** The number of pages that connect at the same time. */
const connecting = 25;
/** The number of pages that type at the same time is chosen so that each types at this rate. */
const keysPerTypist = 5;
const sentence = "The quick brown fox jumps over the lazy dog again. ";

interface Writer {
  readonly page: Page;
  /** The times of the keys that have not reached the second page; undefined without a second page. */
  readonly sentAt: number[] | undefined;
}

const [name, loader] = process.argv.slice(2);
const writers: Writer[] = [];
let delays: number[] = [];

/** Opens a document with 2,040 characters, which were inserted as 40 sentences in mixed order. */
async function open(createPage: () => Page, port: number, index: number, isWatched: boolean): Promise<void> {
  const page = createPage();
  for (let i = 0; i < 40; i++) page.insert((1009 % (i + 1)) * sentence.length, sentence);
  await page.connect(port, nameOf(index));
  if (!isWatched) return void writers.push({ page, sentAt: undefined });
  const second = createPage();
  await second.connect(port, nameOf(index));
  while (second.length < page.length) await sleep(10);
  const sentAt: number[] = [];
  second.onChange(() => {
    const now = performance.now();
    while (sentAt.length > page.length - second.length) delays.push(now - sentAt.shift()!);
  });
  writers.push({ page, sentAt });
}

/** Types at a steady rate, whether or not earlier keys have arrived. Resolves with the delays of all watched keys. */
async function type(keysPerSecond: number, seconds: number): Promise<number[]> {
  delays = [];
  const typists = writers.slice(0, Math.ceil(keysPerSecond / keysPerTypist));
  const start = performance.now();
  for (let key = 0; key < keysPerSecond * seconds && typists.length > 0; key++) {
    const earlyMs = start + (key * 1000) / keysPerSecond - performance.now();
    if (earlyMs > 0) await sleep(earlyMs);
    const { page, sentAt } = typists[key % typists.length]!;
    sentAt?.push(performance.now());
    page.insert(page.length - 10 * sentence.length, sentence[key % sentence.length]!);
  }
  while (writers.some(({ sentAt }) => sentAt?.length)) await sleep(10);
  return delays;
}

serve(async (order: PagesOrder) => {
  if (order.do === "type") return type(order.keysPerSecond, order.seconds);
  if (order.do === "characters") return writers.reduce((sum, { page }) => sum + page.length, 0);
  const { load } = await import(loader!);
  const createPage = await (await contenderOf(name!)).client(load);
  let next = order.from;
  const openSome = async (): Promise<void> => {
    while (next < order.to) await open(createPage, order.port, next++, order.isWatched);
  };
  await Promise.all(Array.from({ length: connecting }, openSome));
  return null;
});
