import type { Cancel, Clock } from "@coterie/ports";
import { errorText } from "../errors.ts";
import { type Certificates, checkCertificates, whyPeersRefuse } from "./check.ts";
import type { CertificateSource, Pems } from "./source.ts";
import {
  dayMs,
  describeValidity,
  endsWithinWeeks,
  isValid,
  needsRenewal,
  type Validity,
  validitiesOf,
} from "./validity.ts";

/** A file watcher would miss a mounted volume's change of links. */
const rereadMs = 5_000;
/** A renewal writes several files, so a change counts only if it is the same after this time. */
const settleMs = 250;

export interface CertificateWatchParts {
  readonly source: CertificateSource;
  readonly clock: Clock;
  /** Whether nodes show the certificate to each other, as servers and as clients. */
  readonly isForPeers: boolean;
  warn(text: string): void;
  /** Uses a renewal for new connections. */
  renew(pems: Pems): void;
}

export type CertificateMetrics = Readonly<
  Record<"certificateExpiryTimestampSeconds" | "certificateExpiring", number>
>;

const textOf = ({ cert, key, ca }: Pems): string => [cert, key, ca].join("\0");

/** Passes on each usable renewal of a source, and warns before the certificates in use expire. */
export class CertificateWatch implements Disposable {
  readonly #parts: CertificateWatchParts;
  #current: Certificates;
  #validities: readonly Validity[];
  /** The contents or the error of the previous read. */
  #lastRead: string;
  #refusal = "";
  /** When each of the current warnings about a date was last given. */
  #warnedAt: ReadonlyMap<string, number> = new Map();
  #cancel: Cancel;
  #isDisposed = false;

  /** Throws `OptionError`. Wrong dates only cause a warning, because a node that runs can still serve, and use a renewal. */
  constructor(first: Pems, parts: CertificateWatchParts) {
    this.#parts = parts;
    this.#current = checkCertificates(first, parts.source.names);
    this.#lastRead = textOf(first);
    const now = parts.clock.wall();
    this.#validities = validitiesOf(this.#current, parts.isForPeers, now);
    this.#warnOfPeers();
    this.#warnOfDates((one) => needsRenewal(one, now) || endsWithinWeeks(one, now));
    this.#cancel = this.#rereadIn(rereadMs);
  }

  get pems(): Pems {
    return this.#current.pems;
  }

  metrics(): CertificateMetrics {
    const now = this.#parts.clock.wall();
    return {
      certificateExpiryTimestampSeconds: Math.min(...this.#validities.map(({ to }) => to)) / 1_000,
      certificateExpiring: Number(this.#validities.some((one) => needsRenewal(one, now))),
    };
  }

  #rereadIn(ms: number): Cancel {
    const { clock } = this.#parts;
    return clock.wake(clock.now() + ms, () => void this.#reread());
  }

  async #reread(): Promise<void> {
    const read = await this.#parts.source.read().catch((error: unknown) => errorText(error));
    if (this.#isDisposed) return;
    const text = typeof read === "string" ? read : textOf(read);
    const isSettled = text === this.#lastRead;
    this.#lastRead = text;
    this.#cancel = this.#rereadIn(isSettled ? rereadMs : settleMs);
    if (!isSettled) return;
    const refusal = typeof read === "string" ? read : this.#adopt(read);
    if (refusal && refusal !== this.#refusal)
      this.#parts.warn(`${refusal} This node keeps its earlier certificates.`);
    this.#refusal = refusal ?? "";
    this.#warnOfDates(needsRenewal);
  }

  /** Returns the reason if the earlier certificates stay in use. */
  #adopt(pems: Pems): string | undefined {
    if (textOf(pems) === textOf(this.pems)) return undefined;
    const { source, clock, isForPeers } = this.#parts;
    try {
      const next = checkCertificates(pems, source.names);
      const validities = validitiesOf(next, isForPeers, clock.wall());
      const reason = this.#whyWorse(next, validities);
      if (reason) return reason;
      this.#parts.renew(pems);
      this.#current = next;
      this.#validities = validities;
    } catch (error) {
      return errorText(error);
    }
    this.#warnOfPeers();
    return undefined;
  }

  /** A flaw that the certificates in use have too must not block their renewal. */
  #whyWorse(next: Certificates, validities: readonly Validity[]): string | undefined {
    const now = this.#parts.clock.wall();
    const isInvalid = (one: Validity): boolean => !isValid(one, now);
    if (isInvalid(this.#validities[0]!)) return undefined;
    const invalid = (this.#validities.some(isInvalid) ? validities.slice(0, 1) : validities).find(isInvalid);
    if (invalid) return describeValidity(invalid, now);
    return this.#parts.isForPeers && !whyPeersRefuse(this.#current) ? whyPeersRefuse(next) : undefined;
  }

  #warnOfPeers(): void {
    const reason = this.#parts.isForPeers && whyPeersRefuse(this.#current);
    if (reason) this.#parts.warn(reason);
  }

  #warnOfDates(isDue: (validity: Validity, now: number) => boolean): void {
    const now = this.#parts.clock.wall();
    const warnedAt = new Map<string, number>();
    for (const validity of this.#validities.filter((one) => isDue(one, now))) {
      const text = describeValidity(validity, now);
      const last = this.#warnedAt.get(text) ?? -Infinity;
      const isRecent = now - last < dayMs;
      if (!isRecent) this.#parts.warn(text);
      warnedAt.set(text, isRecent ? last : now);
    }
    this.#warnedAt = warnedAt;
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    this.#cancel();
  }
}
