import { nameOf } from "./logs.ts";
import { fieldsIn, type Model, type Offer, Violation } from "./search.ts";

// Rule 4 without terms and logs: hosts write and renew founders' records, while some of them begin one later group.

export interface RecordScene {
  readonly hosts: number;
  /** The first hosts are the group's voters. The others may join it. */
  readonly voters: number;
  readonly faults: number;
  readonly records: number;
  /** A majority began the group under 1.x, without a record. */
  readonly upgraded: boolean;
  readonly planted: readonly RecordPlanted[];
}

export type RecordPlanted =
  | "destroy forgets the name"
  | "a record excludes no names"
  | "a record has one round"
  | "a later folder answers the second round"
  | "a record asks only the voters"
  | "the name is stored after the first entry";

export const usualRecordScene: RecordScene = {
  hosts: 3,
  voters: 3,
  faults: 2,
  records: 2,
  upgraded: false,
  planted: [],
};

/** `history` is the number of the record by which the host's group began. `acks` has a bit for each host. */
const hostFields = ["mark", "record", "knowsName", "history", "acks"] as const;
/** `reported` has a bit for each host that has sent its names. */
const recordFields = ["reported", "excludesName", "isUsed"] as const;

type Host = Record<(typeof hostFields)[number], number> & { readonly id: number; readonly name: string };
type FoundersRecord = Record<(typeof recordFields)[number], number> & {
  readonly number: number;
  readonly marks: Uint16Array;
};

export class RecordModel implements Model {
  readonly state: Uint16Array;
  readonly #scene: RecordScene;
  readonly #hosts: readonly Host[];
  readonly #voters: readonly Host[];
  /** The hosts that a record needs. */
  readonly #asked: readonly Host[];
  readonly #records: readonly FoundersRecord[];
  readonly #run: Record<"acknowledged" | "faults", number>;

  constructor(scene: RecordScene) {
    const recordsAt = 2 + scene.hosts * hostFields.length;
    const width = scene.hosts + recordFields.length;
    const state = new Uint16Array(recordsAt + scene.records * width);
    this.state = state;
    this.#scene = scene;
    this.#run = fieldsIn(state, 0, ["acknowledged", "faults"]);
    this.#hosts = Array.from({ length: scene.hosts }, (_, id) =>
      Object.assign(fieldsIn(state, 2 + id * hostFields.length, hostFields), { id, name: nameOf(id) }),
    );
    this.#voters = this.#hosts.slice(0, scene.voters);
    this.#asked = this.#is("a record asks only the voters") ? this.#voters : this.#hosts;
    this.#records = Array.from({ length: scene.records }, (_, k) => {
      const at = recordsAt + k * width;
      const marks = state.subarray(at, at + scene.hosts);
      return Object.assign(fieldsIn(state, at + scene.hosts, recordFields), { number: k + 1, marks });
    });
  }

  starts(offer: Offer): void {
    const { upgraded, records, voters } = this.#scene;
    offer("at the start, no host has a record", () => {
      for (const host of this.#hosts) host.mark = 1;
      if (!upgraded) return;
      this.#run.acknowledged = records + 1;
      for (const host of this.#voters.slice(0, (voters >> 1) + 1)) this.#join(host, records + 1);
    });
  }

  steps(offer: Offer): void {
    for (const host of this.#hosts) {
      if (this.#run.faults < this.#scene.faults) this.#offerFaults(host, offer);
      for (const record of this.#records) {
        if (!this.#asked.every(({ id }) => record.reported & (1 << id))) {
          if (this.#asked.includes(host)) this.#offerRounds(host, record, offer);
          break;
        }
        this.#offerGroup(host, record, offer);
      }
    }
  }

  #is(planted: RecordPlanted): boolean {
    return this.#scene.planted.includes(planted);
  }

  #offerFaults(host: Host, offer: Offer): void {
    /** The run ends if no folder has the group any more. */
    const lose = (mark: number, record: number, knowsName: number) => (): boolean => {
      Object.assign(host, { mark, record, knowsName, history: 0, acks: 0 });
      const { acknowledged } = this.#run;
      this.#run.faults++;
      return !acknowledged || this.#hosts.some(({ history }) => history === acknowledged);
    };
    const { name, mark, record, history, knowsName } = host;
    offer(`${name} is emptied`, lose(mark + 1, 0, 0));
    offer(`${name} is restored from before the group`, lose(mark + 1, record, 0));
    const keepsName = this.#is("destroy forgets the name") ? 0 : knowsName;
    if (history) offer(`${name} destroys the group`, lose(mark, record, keepsName));
  }

  #offerRounds(host: Host, record: FoundersRecord, offer: Offer): void {
    const report = (): void => {
      record.reported |= 1 << host.id;
      if (!this.#is("a record excludes no names")) record.excludesName |= host.knowsName;
    };
    if (!record.marks[host.id])
      offer(`${host.name} gives its mark for record ${record.number}`, () => {
        record.marks[host.id] = host.mark;
        if (this.#is("a record has one round")) report();
      });
    else if (this.#asked.every(({ id }) => record.marks[id]) && !(record.reported & (1 << host.id)))
      if (record.marks[host.id] === host.mark || this.#is("a later folder answers the second round"))
        offer(`${host.name} gives its names for record ${record.number}`, report);
  }

  #offerGroup(host: Host, record: FoundersRecord, offer: Offer): void {
    const { name } = host;
    const { number } = record;
    const isListed = (one: Host): boolean => this.#voters.includes(one) && record.marks[one.id] === one.mark;
    offer(`${name} stores record ${number}`, () => Object.assign(host, { record: number }));
    if (record.isUsed) offer(`${name} gets an entry of record ${number}`, () => this.#join(host, number));
    if (!isListed(host)) return;
    if (host.record === number && !record.excludesName)
      offer(`${name} begins the group by record ${number}`, () => {
        record.isUsed = 1;
        return this.#join(host, number);
      });
    if (host.history !== number) return;
    for (const other of this.#voters.filter((one) => one !== host && isListed(one)))
      offer(`${other.name} acknowledges the entry of ${name}`, () => {
        host.acks |= 1 << other.id;
        return this.#join(other, number);
      });
    const holders = this.#voters.filter((one) => one === host || host.acks & (1 << one.id));
    if (2 * holders.length > this.#voters.length) offer(`${name} commits`, () => this.#commit(number));
  }

  /** A host uses its recorded mark only for a name that is new to it. */
  #join(host: Host, history: number): boolean {
    if (host.history) return host.history === history;
    if (host.knowsName) return false;
    host.history = history;
    host.knowsName = Number(!this.#is("the name is stored after the first entry"));
    return true;
  }

  #commit(history: number): void {
    if (this.#run.acknowledged && this.#run.acknowledged !== history) throw new Violation("second history");
    this.#run.acknowledged = history;
  }
}
