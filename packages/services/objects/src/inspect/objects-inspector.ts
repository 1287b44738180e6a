import type { Deadline, Host } from "@coterie/node-kit";
import type { Store } from "@coterie/store";
import { nodeWiring } from "../node/create-objects.ts";
import { ObjectsNode } from "../node/objects-node.ts";
import { actOnRun } from "./act-on-run.ts";
import { findRuns, groupErrors } from "./find-runs.ts";
import { healthOf, listTypes } from "./list-types.ts";
import { listObjects, readObject } from "./read-objects.ts";
import { readRunView } from "./read-run.ts";
import { Reading } from "./reading.ts";
import type * as Views from "./views.ts";

/** Answers one request of the console. It needs no definitions, and only `act` and `deleteExpired` change anything. */
export class ObjectsInspector {
  readonly #host: Host;
  readonly #store: Store;
  readonly #prefixes: readonly string[];
  readonly #deadline: Deadline;
  readonly #reading: Reading;

  constructor(host: Host, store: Store, prefixes: readonly string[], deadline: Deadline) {
    this.#host = host;
    this.#store = store;
    this.#prefixes = prefixes;
    this.#deadline = deadline;
    this.#reading = new Reading(host.clock, store, deadline);
  }

  async types(): Promise<Views.TypeView[]> {
    const types: Views.TypeView[] = [];
    for (const prefix of this.#prefixes) types.push(...(await listTypes(this.#reading, prefix)));
    return types;
  }

  async health(): Promise<Views.TypeHealth[]> {
    const all: Views.TypeHealth[] = [];
    for (const type of await this.types()) all.push(await healthOf(this.#reading, type));
    return all;
  }

  /** Does for removed workflows what their workers would. Never rejects. */
  async deleteExpired(types: readonly Views.TypeHealth[]): Promise<void> {
    for (const { prefix, type, hasExpired } of types)
      if (hasExpired)
        await ObjectsNode.deleteExpired({ host: this.#host, store: this.#store, prefix }, type, nodeWiring);
  }

  async #workflows({ prefix, type }: Views.RunsQuery): Promise<Views.TypeAddress[]> {
    if (prefix !== undefined && type !== undefined) return [{ prefix, type }];
    return (await this.types()).filter(
      (one) => one.isWorkflow && one.prefix === (prefix ?? one.prefix) && one.type === (type ?? one.type),
    );
  }

  async runs(query: Views.RunsQuery): Promise<Views.RunsView> {
    return findRuns(this.#reading, await this.#workflows(query), query);
  }

  async errors(query: Views.RunsQuery): Promise<Views.ErrorsView> {
    return groupErrors(this.#reading, await this.#workflows(query), query);
  }

  run(query: Views.DetailQuery): Promise<Views.RunView | undefined> {
    return readRunView(this.#reading, query);
  }

  objects(query: Views.ObjectsQuery): Promise<Views.ObjectsView> {
    return listObjects(this.#reading, query);
  }

  object(query: Views.DetailQuery): Promise<Views.ObjectView | undefined> {
    return readObject(this.#reading, query);
  }

  act(order: Views.RunOrder): Promise<Views.RunOutcome> {
    return actOnRun(this.#host, this.#store, order, this.#deadline);
  }
}
