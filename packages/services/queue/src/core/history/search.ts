// Each filter has a source of ids, from the highest to the lowest. A search lets the sources skip each other's gaps.
import type { Sorted } from "../collections.ts";
import { limits } from "../limits.ts";
import type { Place } from "../message.ts";
import type { Queue } from "../queue.ts";
import type { State } from "../state.ts";
import type { Block } from "./blocks.ts";
import { endStates, homeOf, keepMsOf, type LifeState, lifeStates } from "./life.ts";
import { endedLife, type FoundLife, placeStates, queuedLife, stateOf } from "./lookup.ts";
import { terms } from "./postings.ts";

export interface Search {
  readonly type: "search";
  readonly queue?: string | undefined;
  readonly states?: readonly LifeState[] | undefined;
  /** Only messages that are in one of these queues now. */
  readonly queuedIn?: readonly string[] | undefined;
  /** A message must have all of them. */
  readonly tags: readonly string[];
  /** Wall-clock times of the put. `until` is excluded. */
  readonly since?: number | undefined;
  readonly until?: number | undefined;
  /** Only messages with lower ids. */
  readonly below?: number | undefined;
  readonly limit: number;
}

/** A page may end before it is full, to keep the query short. */
export interface FoundPage {
  readonly messages: readonly FoundLife[];
  /** `below` for the next page. */
  readonly next: number | undefined;
}

/** Returns the highest id that is at most `idMax`; 0: none. A source may have ids that do not match. */
type Source = (idMax: number) => number;

/** How many ids that do not match one query may pass over, and how many messages it may read to sort them by id. */
const skippedMax = 500;
const sortedMax = 1_000;
/** With more queues than this, a search goes through the messages of all queues together. */
const queuesMax = 64;

export function search(
  state: State,
  query: Search,
  isShown: (queue: string) => boolean = () => true,
): FoundPage {
  const { queue, states = lifeStates, tags, since = 0, until = Number.POSITIVE_INFINITY, limit } = query;
  const { archive } = state.history;
  const sources = tags.map((tag) => termSource(state, terms.tag(tag)));
  const holders = query.queuedIn && new Set(query.queuedIn.filter(isShown));
  if (holders) sources.push(holdersSource(state, holders, states));
  else if (tags.length === 0 || queue !== undefined || query.states) sources.push(stateSource(state, query));
  const blocks = new Map<number, Block>();
  const locate = (id: number): ReturnType<typeof archive.locate> => {
    if (blocks.size > 16) blocks.clear();
    return archive.locate(id, blocks);
  };
  const putAtOf = (id: number): number => {
    const located = state.messages.has(id) ? undefined : locate(id);
    return located ? located.block.putAtOf(located.index) : (state.messages.get(id)?.putAt ?? 0);
  };
  const matches = (home: string, now: LifeState, putAt: number): boolean =>
    (queue ?? home) === home && states.includes(now) && putAt >= since && putAt < until && isShown(home);
  const lifeOf = (id: number): FoundLife | undefined => {
    const message = state.messages.get(id);
    if (message !== undefined) {
      const home = homeOf(message);
      const isListed =
        holders?.has(message.queue) ??
        (queue !== undefined || tags.length > 0 || keeps(state.queues.get(home)));
      return isListed && matches(home, stateOf(message), message.putAt)
        ? queuedLife(state, message)
        : undefined;
    }
    const located = holders ? undefined : locate(id);
    if (located === undefined || located.keptUntil <= state.time) return undefined;
    const { block, index } = located;
    return matches(block.queue, block.stateOf(index), block.putAtOf(index)) ? endedLife(located) : undefined;
  };

  let id = Math.min(state.lastId, (query.below ?? Number.POSITIVE_INFINITY) - 1);
  if (query.until !== undefined) id = lastBefore(sources[0]!, id, until, putAtOf);
  const end = since > 0 ? lastBefore(sources[0]!, id, since, putAtOf) : 0;
  const messages: FoundLife[] = [];
  const pageTo = (next?: number): FoundPage => ({ messages, next });
  for (let [bytes, skipped] = [0, 0]; id > end;) {
    if (skipped >= skippedMax) return pageTo(id + 1);
    const first = sources[0]!(id);
    id = sources.reduce((lowest, source) => lowest && source(lowest), first);
    const life = id === first && id > end ? lifeOf(id--) : undefined;
    if (life === undefined) skipped++;
    else if (messages.length === limit || bytes >= limits.pageBytes) return pageTo(life.id + 1);
    else {
      messages.push(life);
      bytes += sizeOf(life);
    }
  }
  return pageTo();
}

export function sizeOf({ body, result, progress, attempts }: FoundLife): number {
  const bytes = body.length + result.length + (progress?.length ?? 0);
  return attempts.reduce((sum, { reason = "", error = "" }) => sum + reason.length + error.length, bytes);
}

function keeps(queue: Queue | undefined): boolean {
  return queue !== undefined && keepMsOf(queue.settings) > 0;
}

/** An id up to which the source has only messages from before this time, and beyond which it has only later ones. */
function lastBefore(source: Source, idMax: number, time: number, putAtOf: (id: number) => number): number {
  let [low, high] = [0, idMax];
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    const id = source(middle);
    if (id <= low || putAtOf(id) < time) low = middle;
    else high = id - 1;
  }
  return low;
}

/** An answer also holds for all ids between it and the question. */
function remembering(source: Source): Source {
  let [asked, answer] = [-1, 0];
  return (idMax) => {
    if (idMax > asked || idMax < answer) [asked, answer] = [idMax, source(idMax)];
    return answer;
  };
}

function termSource({ history }: State, term: string): Source {
  return remembering((idMax) => history.archive.postings.floor(term, idMax));
}

/** The messages with the wanted queue and states. */
function stateSource(state: State, { queue, states = lifeStates, tags }: Search): Source {
  const sources = endStates
    .filter((one) => states.includes(one))
    .map((one) => termSource(state, terms.state(one, queue)));
  const homes = (queue === undefined ? [...state.queues.values()] : [state.queues.get(queue)])
    .filter((one) => one !== undefined)
    .filter((one) => queue !== undefined || tags.length > 0 || keeps(one));
  const places = placesOf(states);
  const live = homes.filter((home) => places.some((place) => home.places[place].size > 0));
  const names = states.includes("failed") ? homes.map(({ settings }) => settings.deadLetters ?? "") : [];
  const dead = [...new Set(names)]
    .flatMap((name) => state.queues.get(name) ?? [])
    .filter(({ bytes }) => bytes > 0);
  return union([...sources, ...queuedSources(state, dead, live, places)]);
}

/** The messages that are in these queues. A dead letter is `failed` in each place of its queue. */
function holdersSource(state: State, names: ReadonlySet<string>, states: readonly LifeState[]): Source {
  const queues = [...names].flatMap((name) => state.queues.get(name) ?? []).filter(({ bytes }) => bytes > 0);
  const sources = states.includes("failed")
    ? queuedSources(state, queues, [], [])
    : queuedSources(state, [], queues, placesOf(states));
  return union(sources);
}

/** All messages of the `whole` queues, and those of the `live` queues that are in the places. */
function queuedSources(
  state: State,
  whole: readonly Queue[],
  live: readonly Queue[],
  places: readonly Place[],
): Source[] {
  if (live.length + whole.length > queuesMax) return [sortedSource(state.messages)];
  return [
    ...whole.map(({ numbers }) => sortedSource(numbers)),
    ...live.map((home) => placesSource(home, places, sortedMax / live.length)),
  ];
}

function placesOf(states: readonly LifeState[]): Place[] {
  return (Object.keys(placeStates) as Place[]).filter((one) => states.includes(placeStates[one]));
}

function union(sources: readonly Source[]): Source {
  return remembering((idMax) => sources.reduce((highest, source) => Math.max(highest, source(idMax)), 0));
}

/** The places are not sorted by id. If they have few of the queue's messages, these are sorted here. */
function placesSource(queue: Queue, places: readonly Place[], countMax: number): Source {
  const count = places.reduce((sum, place) => sum + queue.places[place].size, 0);
  const all = queue.numbers.size;
  if (count > Math.min(countMax, all / 2) || (count * queue.bytes) / all > limits.pageBytes)
    return sortedSource(queue.numbers);
  const ids = places.flatMap((place) => Array.from(queue.places[place].keys(), ({ id }) => id));
  ids.sort((a, b) => b - a);
  return remembering((idMax) => ids.find((id) => id <= idMax) ?? 0);
}

/** A collection can only be read upwards, so this source looks back in growing steps, and then halves the rest. */
function sortedSource(ids: Sorted<number, unknown>): Source {
  const ceiling = (from: number): number => {
    const [id = Number.POSITIVE_INFINITY] = ids.keys(from);
    return id;
  };
  return remembering((idMax) => {
    let [low, high] = [0, idMax];
    for (let span = 1; low < high; span *= 4) {
      const from = Math.max(Math.ceil((low + high) / 2), high + 1 - span);
      const id = ceiling(from);
      if (id <= high) low = id;
      else high = from - 1;
    }
    return low;
  });
}
