import { type Deadline, type Host, withoutContext } from "@coterie/node-kit";
import type { Method, Rpc } from "@coterie/node-kit/rpc";
import {
  defaultPrefix,
  ObjectsInspector,
  ownKeysOf,
  prefixesOn,
  type Views,
} from "@coterie/objects/internal/remote";
import { OptionError } from "@coterie/options";
import type { NodeId, Wait } from "@coterie/ports";
import { type ListedProblem, nodeCall } from "@coterie/service-kit/internal/node";
import type { Store } from "@coterie/store";
import { deadlineOf } from "../handle.ts";
import type { ClientsQuery, ClientsView, ClientView, Inspector } from "../inspector.ts";
import { joined } from "../problems/problem-list.ts";

export interface InspectorParts {
  readonly host: Host;
  readonly rpc: Rpc;
  /** The other nodes that are up. */
  readonly peers: () => readonly NodeId[];
  /** Undefined if no node has used the store. */
  readonly store: (wait: Wait) => Promise<Store> | undefined;
  readonly clients: () => readonly ClientView[];
  readonly problems: (wait: Wait) => Promise<readonly ListedProblem[]>;
  readonly nodeProblems: () => readonly ListedProblem[];
}

type ClientsPart = Pick<ClientsView, "clients" | "byToken">;

const askPrefixes: Method<null, readonly string[]> = nodeCall("object-prefixes");
const askClients: Method<ClientsQuery, ClientsPart> = nodeCall("clients");
const askProblems: Method<null, readonly ListedProblem[]> = nodeCall("node-problems");

const defaultMs = 10_000;
/** A page waits this long for the other nodes. */
const peersMs = 500;
const prefixesEveryMs = 10_000;
const prefixesMax = 32;
/** What `historyId` stores by default. */
const historyKey = "$history";

const placeOf = ({ id, node }: ClientView): string => `${id} ${node}`;
const byPlace = (a: ClientView, b: ClientView): number => (placeOf(a) < placeOf(b) ? -1 : 1);
const noScan = { next: undefined, scanned: 0, reachedAt: undefined, unreadable: 0, unindexed: [] };

export class NodeInspector implements Inspector {
  /** The last result of `health`. */
  lastHealth: readonly Views.TypeHealth[] = [];
  readonly #parts: InspectorParts;
  /** The store does not list the prefixes of objects. These are the ones that any process has used while this node ran. */
  readonly #prefixes: Set<string> = new Set([defaultPrefix]);
  #askedAt: number = Number.NEGATIVE_INFINITY;
  #deleting: Promise<void> | undefined;
  #firstAnswers: Promise<void> | undefined;

  constructor(parts: InspectorParts) {
    this.#parts = parts;
    parts.rpc.serve(askPrefixes, () => this.#notePrefixes(prefixesOn(parts.host)));
    parts.rpc.serve(askProblems, parts.nodeProblems);
    parts.rpc.serve(askClients, (query) => this.#ownClients(query));
  }

  /** The answer of each other node; undefined if it has failed or is late. */
  #askPeers<Request, Response>(
    method: Method<Request, Response>,
    request: Request,
    wait: Wait = { timeoutMs: defaultMs },
  ): Promise<(readonly [NodeId, Response | undefined])[]> {
    const { rpc, peers } = this.#parts;
    const ask = (id: NodeId): Promise<Response> =>
      rpc.call(id, method, request, { silenceMs: peersMs, ...wait });
    return Promise.all(peers().map(async (id) => [id, await ask(id).catch(() => undefined)] as const));
  }

  #notePrefixes(found: readonly string[]): string[] {
    for (const prefix of found) if (this.#prefixes.size < prefixesMax) this.#prefixes.add(prefix);
    return [...this.#prefixes];
  }

  /** Only the first call waits for the other nodes. */
  async #allPrefixes(): Promise<string[]> {
    const { host } = this.#parts;
    if (host.clock.now() >= this.#askedAt + prefixesEveryMs) {
      this.#askedAt = host.clock.now();
      const asking = withoutContext(async () => {
        for (const [, found] of await this.#askPeers(askPrefixes, null))
          if (found) this.#notePrefixes(found);
          // A node that was busy is asked again for the next page.
          else this.#askedAt = Number.NEGATIVE_INFINITY;
      });
      this.#firstAnswers ??= asking;
    }
    await this.#firstAnswers;
    return this.#notePrefixes(prefixesOn(host));
  }

  #begin(wait: Wait): Deadline {
    return deadlineOf(this.#parts.host.clock, wait, defaultMs);
  }

  async #open(wait: Wait = {}): Promise<ObjectsInspector | undefined> {
    const deadline = this.#begin(wait);
    const store = await this.#parts.store(deadline.rest());
    return store && new ObjectsInspector(this.#parts.host, store, await this.#allPrefixes(), deadline);
  }

  async internalKeys(wait: Wait = {}): Promise<readonly string[]> {
    const prefixes = this.#begin(wait).race(
      this.#allPrefixes(),
      "The other nodes have not answered in time.",
    );
    return [historyKey, ...(await prefixes).flatMap(ownKeysOf)];
  }

  async types(wait?: Wait): Promise<readonly Views.TypeView[]> {
    return (await this.#open(wait))?.types() ?? [];
  }

  async health(wait?: Wait): Promise<readonly Views.TypeHealth[]> {
    const inspector = await this.#open(wait);
    this.lastHealth = (await inspector?.health()) ?? [];
    // Each node counts regularly, also one that has opened no objects.
    this.#deleting ??= withoutContext(() => inspector?.deleteExpired(this.lastHealth))?.finally(() => {
      this.#deleting = undefined;
    });
    return this.lastHealth;
  }

  async problems(wait: Wait = {}): Promise<readonly ListedProblem[]> {
    const rest = this.#begin(wait).rest();
    const timeoutMs = Math.min(2 * peersMs, Math.ceil((rest.timeoutMs ?? defaultMs) / 2));
    const [own, answers] = await Promise.all([
      this.#parts.problems(rest),
      this.#askPeers(askProblems, null, { ...rest, timeoutMs }),
    ]);
    rest.signal?.throwIfAborted();
    return joined(
      own,
      answers.flatMap(([, found]) => found ?? []),
    );
  }

  async runs(query: Views.RunsQuery, wait?: Wait): Promise<Views.RunsView> {
    return (await this.#open(wait))?.runs(query) ?? { ...noScan, runs: [] };
  }

  async errors(query: Views.RunsQuery, wait?: Wait): Promise<Views.ErrorsView> {
    return (await this.#open(wait))?.errors(query) ?? { ...noScan, groups: [] };
  }

  async run(query: Views.DetailQuery, wait?: Wait): Promise<Views.RunView | undefined> {
    return (await this.#open(wait))?.run(query);
  }

  async objects(query: Views.ObjectsQuery, wait?: Wait): Promise<Views.ObjectsView> {
    return (await this.#open(wait))?.objects(query) ?? { objects: [], next: undefined };
  }

  async object(query: Views.DetailQuery, wait?: Wait): Promise<Views.ObjectView | undefined> {
    return (await this.#open(wait))?.object(query);
  }

  async act(order: Views.RunOrder, wait?: Wait): Promise<Views.RunOutcome> {
    const objects = await this.#open(wait);
    if (objects) return objects.act(order);
    throw new OptionError("Nothing was changed, because this cluster has no runs.");
  }

  /** Has one client more than the limit if there is a next page. */
  #ownClients({ search, after, limit }: ClientsQuery): ClientsPart {
    const all = this.#parts.clients();
    const counts = new Map<string, number>();
    for (const { token } of all) counts.set(token, (counts.get(token) ?? 0) + 1);
    const found = all.filter(
      (one) => placeOf(one) > after && `${placeOf(one)} ${one.address}`.includes(search),
    );
    const byPlaces = new Map(found.map((one) => [placeOf(one), one]));
    const places = [...byPlaces.keys()].sort().slice(0, limit + 1);
    return { clients: places.map((place) => byPlaces.get(place)!), byToken: [...counts] };
  }

  async clients(query: ClientsQuery, wait: Wait = {}): Promise<ClientsView> {
    const asking = this.#askPeers(askClients, query);
    const answers = await this.#begin(wait).race(asking, "The other nodes have not answered in time.");
    const parts = [this.#ownClients(query), ...answers.flatMap(([, part]) => part ?? [])];
    const all = parts.flatMap(({ clients }) => clients).sort(byPlace);
    const counts = new Map<string, number>();
    for (const [token, count] of parts.flatMap(({ byToken }) => byToken))
      counts.set(token, (counts.get(token) ?? 0) + count);
    return {
      clients: all.slice(0, query.limit),
      next: all.length > query.limit ? placeOf(all[query.limit - 1]!) : undefined,
      byToken: [...counts],
      silent: answers.flatMap(([id, part]) => (part ? [] : [id])),
    };
  }
}
