import type { Clock } from "@coterie/ports";
import { ifAvailable } from "@coterie/service-kit/internal/disk";
import type { Put } from "../../core/commands.ts";
import type { QueuesMachine } from "../../core/machine.ts";
import { GroupLimitError } from "../../errors.ts";
import type { PutCommand } from "../../node/puts/put-commands.ts";

/** The state machine limits ids and subjects only for each queue. A gateway applies these limits to all queues together. */
export const clientQuotas: { idBytesMax: number; subjectWordsMax: number } = {
  /** The size of the remembered ids of puts. */
  idBytesMax: 512 * 1024 * 1024,
  /** The words of all subject patterns. A word takes up to 500 bytes of memory. */
  subjectWordsMax: 250_000,
};

/** Subjects count from the moment when a gateway accepts them, and for this long even if they are not in the state. */
const reservedMs = 10_000;

/** Keeps clients from filling the nodes' memory with what does not count as messages. The methods throw `GroupLimitError`. */
export class ClientQuotas {
  readonly #machine: QueuesMachine;
  readonly #clock: Clock;
  readonly #words: WeakMap<readonly string[], number> = new WeakMap();
  /** By the names of the queues. */
  readonly #reserved: Map<string, { readonly words: number; readonly until: number }> = new Map();

  constructor(machine: QueuesMachine, clock: Clock) {
    this.#machine = machine;
    this.#clock = clock;
  }

  /** A put without an id, or with a known one, is always allowed. */
  demandIds(command: PutCommand): void {
    const { idBytesMax } = clientQuotas;
    const { quota, idBytes } = this.#machine.state;
    // The group's own limit covers the ids, once it is set.
    if (quota !== undefined || idBytes < idBytesMax || !ifAvailable(() => this.#hasNewId(command))) return;
    const message = `The queues remember ${idBytesMax} bytes of ids, which is the limit. Retry later, put messages without an id, or lower rememberMs.`;
    throw Object.assign(new GroupLimitError("bytes of ids", idBytesMax), { message });
  }

  #hasNewId(command: PutCommand): boolean {
    const { state } = this.#machine;
    const isNew = (queue: string, { id }: Put): boolean =>
      id !== undefined && state.queues.get(queue)?.numberOf(id) === undefined;
    if (command.type === "put") return command.messages.some((put) => isNew(command.queue, put));
    if (command.type === "put-flows") return command.flows.some(([root]) => isNew(root!.queue, root!));
    return state.queuesFor(command.message.subject).some(({ name }) => isNew(name, command.message));
  }

  /** A queue may always keep or reduce its number of words. */
  reserveSubjects(queue: string, subjects: readonly string[]): void {
    const { queues } = this.#machine.state;
    const stored = (name: string): number => this.#wordsOf(queues.get(name)?.settings.subjects);
    const now = this.#clock.now();
    const words = this.#wordsOf(subjects);
    if (words <= stored(queue)) return;
    let total = words;
    for (const name of queues.keys()) if (name !== queue) total += stored(name);
    for (const [name, reserved] of this.#reserved)
      if (reserved.until <= now) this.#reserved.delete(name);
      else if (name !== queue) total += Math.max(0, reserved.words - stored(name));
    const { subjectWordsMax } = clientQuotas;
    if (total > subjectWordsMax) throw new GroupLimitError("words in subject patterns", subjectWordsMax);
    const earlier = this.#reserved.get(queue)?.words ?? 0;
    this.#reserved.set(queue, { words: Math.max(words, earlier), until: now + reservedMs });
  }

  #wordsOf(subjects: readonly string[] | undefined): number {
    if (!subjects?.length) return 0;
    const words = this.#words.get(subjects) ?? subjects.join(".").split(".").length;
    this.#words.set(subjects, words);
    return words;
  }
}
