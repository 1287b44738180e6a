import { errorText } from "@coterie/node-kit";
import { offerOf } from "../../peers/metadata.ts";
import type { Archive } from "../format/archive.ts";
import { type Base, type Link, parseBaseName } from "../format/layout.ts";
import type { Ownership } from "../ownership/ownership.ts";
import type { UploaderParts } from "../upload/uploader-parts.ts";
import { pruneAncestors } from "./ancestors.ts";
import { Inventory, type Loss } from "./inventory.ts";
import { Merger } from "./merger.ts";
import { prune, removeParts } from "./pruning.ts";
import { doubtMs, isBaseDue, oldestNeeded, SteadyClock, steadyTimeOf } from "./retention.ts";

type MaintenanceParts = Pick<UploaderParts, "host" | "settings" | "tell" | "membership">;

interface MaintenanceWork {
  /** False while uploads fail, because merging needs them. */
  readonly merges: boolean;
  /** Parts from this `first` on may belong to an upload of the caller that still runs. */
  readonly ownFrom: number;
  /** The branch's last segment, if the caller has appended it. Other uploaders then give up their bases without a point. */
  readonly appended?: Link | undefined;
  readonly ownership?: Pick<Ownership, "ancestry">;
}

const everyMsMax = 600_000;
const hourMs = 3_600_000;
/** A segment keeps its name for longer than a former uploader trusts that a free name is the end of the chain. */
const singleMs = 60_000;

/** Checks, merges and prunes the objects of a branch. It runs next to the uploads, so that it does not delay those. */
export class Maintenance {
  readonly #parts: MaintenanceParts;
  readonly #signal: AbortSignal;
  readonly #everyMs: number;
  #branch: { readonly url: string; readonly inventory: Inventory; readonly merger: Merger } | undefined;
  #steady: SteadyClock | undefined;
  #dueAt = 0;
  #isRunning = false;
  /** The loss with the highest number. Only a base after it protects the latest writes. */
  #loss: Loss | undefined;
  #isMending = false;
  #toldLosses: ReadonlySet<string> = new Set();
  #warnAt = 0;

  constructor(parts: MaintenanceParts, signal: AbortSignal) {
    this.#parts = parts;
    this.#signal = signal;
    this.#everyMs = Math.min(everyMsMax, Math.max(1_000, parts.settings.retentionMs / 6));
  }

  /** Set while the latest writes may not be restorable. */
  get problem(): string | undefined {
    if (!this.#isMending) return undefined;
    return `The backup has lost objects, so a new full copy is being uploaded. ${this.#loss!.text}`;
  }

  get isDue(): boolean {
    return !this.#isRunning && this.#parts.host.clock.now() >= this.#dueAt;
  }

  /** The steady time for the segment after `last`. */
  steadyTime(last: Link | undefined): number {
    const { host, settings } = this.#parts;
    const [now, time] = [host.clock.now(), host.clock.wall()];
    this.#steady ??= new SteadyClock(last?.header ?? { time }, now, time, settings.retentionMs);
    return this.#steady.at(now, time);
  }

  isBaseDue(base: Base | undefined, { header }: Link): boolean {
    const { settings, membership } = this.#parts;
    // A restore must fit on a machine like this one, with the state next to the changes.
    const roomBytes = (offerOf(membership.self)?.store.bytes ?? Number.POSITIVE_INFINITY) / 4;
    this.#isMending = this.#loss !== undefined && this.#loss.number >= (base?.first ?? header.run.first);
    return !base || this.#isMending || isBaseDue(base, header, settings.retentionMs, roomBytes);
  }

  /** Whether an idle cluster needs an empty segment. That shows how far the backup reaches, and stores the steady time. */
  isPointDue(last: Link): boolean {
    const idleMs = Math.min(hourMs, Math.max(everyMsMax, doubtMs(this.#parts.settings.retentionMs)));
    return this.steadyTime(last) - steadyTimeOf(last.header) >= idleMs;
  }

  noteBase(): void {
    // Otherwise, a bucket that loses every base would get one after the other.
    if (!this.#isMending) this.#dueAt = 0;
  }

  /** The caller must have made sure just now that the branch is its own. Another branch continues the segment `needed`. Never rejects. */
  start(
    archive: Archive,
    last: Link,
    base: Base | undefined,
    needed: number,
    work: MaintenanceWork,
  ): Promise<void> {
    [this.#isRunning, this.#dueAt] = [true, this.#parts.host.clock.now() + this.#everyMs];
    return this.#run(archive, last, base, needed, work)
      .catch((error: unknown) => this.#warn("The node cannot check the backup for missing objects.", error))
      .finally(() => {
        this.#isRunning = false;
      });
  }

  async #run(
    archive: Archive,
    last: Link,
    base: Base | undefined,
    needed: number,
    { merges, ownFrom, appended, ownership }: MaintenanceWork,
  ): Promise<void> {
    const { host, settings } = this.#parts;
    const { url } = archive;
    if (this.#branch?.url !== url) {
      this.#branch = { url, inventory: new Inventory(), merger: new Merger() };
      [this.#loss, this.#isMending] = [undefined, false];
    }
    const { inventory, merger } = this.#branch;
    const now = { time: host.clock.wall(), steadyTime: this.steadyTime(last) };
    const { bases, complete, losses } = await inventory.take(archive, last);
    const usable = complete.filter(({ point }) => point <= needed);
    const oldest = oldestNeeded(usable, now, settings.retentionMs);
    // A former uploader may complete a base that has already expired.
    this.#note(losses.filter(({ number }) => number >= (oldest?.first ?? 0)));
    this.#toldLosses = new Set(losses.map(({ text }) => text));
    // An earlier uploader may have ended in the middle of a base. A later one begins its bases after `appended`.
    const newest = Math.max(
      appended?.header.copyFrom ?? 0,
      ...[bases.at(-1), base, parseBaseName(last.header.base ?? "")].map((one) => one?.first ?? 0),
    );
    await this.#delete(removeParts(archive, newest + 1, Math.min(appended?.number ?? 0, ownFrom - 1)));
    if (!bases[0] || !base) return;
    const { first } = oldest ?? bases[0];
    const endAt = host.clock.now() + this.#everyMs;
    await merger
      .merge(archive, {
        ...{ first, last: last.number, until: now.steadyTime - singleMs },
        hasTime: () => merges && host.clock.now() < endAt,
        onDamage: (number, { message }) => {
          this.#note([{ number, text: message }]);
          // Until a base has mended the damage, the next uploader must find it too.
          return number < base.first;
        },
      })
      .catch((error: unknown) =>
        this.#warn("The backup cannot merge small objects, so a restore takes longer.", error),
      );
    inventory.forgetBefore(first);
    // The objects before the first base may belong to a former uploader's base, or be restorable through the branch's parent.
    await this.#delete(prune(archive, bases, oldest ? first : 0));
    const ancestry = complete.length > 0 && (await ownership?.ancestry());
    if (ancestry && ancestry.line.length > 1)
      await this.#delete(pruneAncestors(ancestry.line, ancestry.neededIn, now, settings.retentionMs));
  }

  #delete(deleting: Promise<void>): Promise<void> {
    return deleting.catch((error: unknown) =>
      this.#warn(
        "The backup cannot delete old objects, so it keeps growing. Restores are not affected. Check that the credentials allow deletes.",
        error,
      ),
    );
  }

  #note(losses: readonly Loss[]): void {
    for (const loss of losses) if (loss.number > (this.#loss?.number ?? 0)) this.#loss = loss;
    const untold = losses.findLast(({ text }) => !this.#toldLosses.has(text));
    if (untold)
      this.#parts.tell(
        `${untold.text} Some times may no longer be restorable, which verify-backup shows. Check that no rule or program deletes the backup's objects.`,
        true,
      );
  }

  #warn(text: string, error: unknown): void {
    const now = this.#parts.host.clock.now();
    if (this.#signal.aborted || now < this.#warnAt) return;
    this.#warnAt = now + hourMs;
    this.#parts.tell(`${text} ${errorText(error)}`, true);
  }
}
