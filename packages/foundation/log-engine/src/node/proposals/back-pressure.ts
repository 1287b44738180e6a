import type { Cancel } from "@coterie/ports";
import { type DiskRoom, diskRoomOf } from "@coterie/storage";
import type { AnyOrderingCore, Intake } from "../../core/ordering-core.ts";
import type { SnapshotPolicy } from "../../snapshots/policy.ts";
import type { Overflow } from "../../snapshots/receiver.ts";
import type { Applier } from "../applying/applier.ts";
import type { OpenedLog } from "../open.ts";
import type { Repair } from "../repair/repair.ts";

export interface BackPressureParts {
  readonly core: AnyOrderingCore;
  readonly applier: Applier;
  readonly policy: SnapshotPolicy;
  readonly repair: Repair;
  readonly touch: () => void;
}

/** While the intake is limited, the pause between two checks doubles from the first value to the second value. */
const checkMs = [2, 100] as const;

/**
 * Keeps a member's log bounded: the member takes no commands while its snapshots or its journal lag behind, or its state has no
 * room. A node with a full disk also forwards no commands. Otherwise it would renew the leases of work that it cannot do.
 */
export class BackPressure {
  readonly #opened: OpenedLog;
  readonly #parts: BackPressureParts;
  readonly #room: DiskRoom | undefined;
  readonly #stopListening: Cancel | undefined;
  #intake: Intake = { appends: true, forwards: true };
  #overflow: Overflow | undefined;
  #endLack: Cancel | undefined;
  #cancel: Cancel | undefined;
  #mustShed = false;
  #isStopped = false;

  constructor(opened: OpenedLog, parts: BackPressureParts) {
    this.#opened = opened;
    this.#parts = parts;
    this.#room = diskRoomOf(opened.host);
    this.#stopListening = this.#room?.onShortage(() => {
      this.#mustShed = true;
      this.#checkIn(0);
    });
  }

  /** Called when another member's snapshot did not fit. */
  overflowed(overflow: Overflow): void {
    this.#overflow = overflow;
    this.check();
  }

  /** Called after each write to the journal. */
  check(nextMs: number = checkMs[0]): void {
    if (this.#isStopped) return;
    const { host, durable } = this.#opened;
    const { core, policy, repair, touch } = this.#parts;
    const { isBehind } = policy;
    if (this.#overflow && core.inspection.commitIndex >= this.#overflow.index) this.#overflow = undefined;
    this.#report(repair.lack ?? this.#overflow?.error ?? (isBehind ? policy.lack : undefined));
    const appends = !(isBehind || policy.isShedding || repair.lack || durable.journal.isCrowded);
    const forwards = !this.#room?.isFull;
    if (!(appends && forwards) && !this.#cancel) this.#checkIn(nextMs);
    if (appends === this.#intake.appends && forwards === this.#intake.forwards) return;
    this.#intake = { appends, forwards };
    core.setIntake?.(this.#intake, host.clock.now());
    touch();
  }

  #report(lack: Error | undefined): void {
    if (lack) this.#endLack ??= this.#room?.lack(lack);
    else {
      this.#endLack?.();
      this.#endLack = undefined;
    }
  }

  #checkIn(ms: number): void {
    const { clock } = this.#opened.host;
    const { applier, policy, touch } = this.#parts;
    this.#cancel?.();
    this.#cancel = clock.wake(clock.now() + ms, () => {
      this.#cancel = undefined;
      if (this.#mustShed && !applier.isRestoring) {
        this.#mustShed = false;
        policy.shed();
        touch();
      }
      // No further entry arrives that would begin the next snapshot.
      if (applier.isIdle) policy.applied();
      this.check(Math.min(Math.max(checkMs[0], 2 * ms), checkMs[1]));
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#stopListening?.();
    this.#cancel?.();
    this.#report(undefined);
  }
}
