import { createInterface } from "node:readline";
import type { Testbed } from "../testbed.ts";
import type { ApiObject, ControlPlane, List } from "./control-plane.ts";

const versionOf = ({ metadata }: ApiObject): string => `${metadata.name}@${metadata.resourceVersion}`;

/** Watches one kind of object as an informer does, but never lists again: a gap in the events is a failure. */
export class Watch<Item extends ApiObject = ApiObject> {
  readonly kind: string;
  /** The state that results from the events, by uid. */
  readonly objects = new Map<string, Item>();
  readonly #versions = new Set<string>();
  readonly #plane: ControlPlane;
  readonly #path: string;
  #revision = 0;

  constructor(plane: ControlPlane, kind: string, path: string) {
    this.#plane = plane;
    this.kind = kind;
    this.#path = path;
  }

  get events(): number {
    return this.#versions.size;
  }

  /** There must be no objects of this kind yet. */
  async start(testbed: Testbed): Promise<void> {
    const list = await testbed.until(`${this.kind}s are listed`, () =>
      this.#plane.json<List>("GET", this.#path),
    );
    this.#revision = Number(list.metadata.resourceVersion);
    void testbed.background(this.#follow(testbed));
  }

  async #follow(testbed: Testbed): Promise<void> {
    for (;;) {
      const path = `${this.#path}?watch=true&allowWatchBookmarks=true&resourceVersion=${this.#revision}`;
      const response = await this.#plane.open("GET", path, testbed.signal);
      if (response.statusCode === 200) for await (const line of createInterface(response)) this.#apply(line);
      else response.resume();
      testbed.note(`the watch of ${this.kind}s has ended with status ${response.statusCode}, and resumes`);
      await testbed.sleep(500);
    }
  }

  #apply(line: string): void {
    const { type, object } = JSON.parse(line) as { type: string; object: Item };
    if (type === "ERROR") throw new Error(`the watch of ${this.kind}s cannot continue: ${line}`);
    const { uid, resourceVersion } = object.metadata;
    const previous = this.#revision;
    this.#revision = Number(resourceVersion);
    if (type === "BOOKMARK") return;
    const event = `${type} ${this.kind} ${versionOf(object)}`;
    if (this.#revision <= previous) throw new Error(`${event} came after revision ${previous}`);
    if (this.objects.has(uid) === (type === "ADDED"))
      throw new Error(`${event} does not fit the earlier events`);
    this.#versions.add(versionOf(object));
    if (type === "DELETED") this.objects.delete(uid);
    else this.objects.set(uid, object);
  }

  /** Throws unless each write has its event, and the events add up to the objects that etcd stores. */
  async verify(writes: readonly ApiObject[]): Promise<number> {
    const own = new Set(writes.filter(({ kind }) => kind === this.kind).map(versionOf));
    if (own.size === 0) throw new Error(`the audit log has no write of a ${this.kind}`);
    const missed = own.difference(this.#versions);
    if (missed.size > 0) throw new Error(`${missed.size} events are missing, such as ${[...missed][0]}`);
    const { items } = await this.#plane.json<List>("GET", this.#path);
    const watched = new Set([...this.objects.values()].map(versionOf));
    const different = watched.symmetricDifference(new Set(items.map(versionOf)));
    if (different.size > 0) throw new Error(`the events and the list differ in ${[...different].join(", ")}`);
    // A list comes from the API server's cache, which a watch fills. A read of one object goes to etcd.
    for (const { metadata } of items) {
      const stored = versionOf(await this.#plane.json<ApiObject>("GET", `${this.#path}/${metadata.name}`));
      if (!watched.has(stored)) throw new Error(`the event of ${stored} is missing`);
    }
    return own.size;
  }
}
