import type { X509Certificate } from "node:crypto";
import { type Certificates, issuersOf } from "./check.ts";

export const dayMs: number = 86_400_000;
const noticeMsMax = 30 * dayMs;

/** The dates of one certificate, in milliseconds since 1970. */
export interface Validity {
  /** The certificate and its file, as the start of a sentence. */
  readonly name: string;
  readonly subject: string;
  readonly from: number;
  readonly to: number;
}

/** The dates on which new connections depend, beginning with those of the key's certificate. */
export function validitiesOf(certificates: Certificates, isForPeers: boolean, now: number): Validity[] {
  const { chain, authorities, names } = certificates;
  // Each node watches its own authority. Clients may depend on any.
  const issuers = isForPeers ? issuersOf(certificates) : [];
  const trusted = (issuers.length > 0 ? issuers : authorities).map((one) => validityOf(one, names.ca!));
  const valid = trusted.filter((one) => isValid(one, now));
  // Bundles often keep authorities that were renewed, or that expired long ago.
  const needed = (issuers.length > 0 || valid.length === 0 ? trusted : valid).filter(
    (one) => !valid.some(({ subject, to }) => subject === one.subject && (to > one.to || one.from > now)),
  );
  const own = chain.map((one) => validityOf(one, names.cert));
  return [
    ...own,
    ...needed.filter((one) => !own.some(({ subject, to }) => subject === one.subject && to === one.to)),
  ];
}

function validityOf({ subject = "", validFrom, validTo }: X509Certificate, file: string): Validity {
  const name = `The certificate ${subject && `"${subject.replaceAll("\n", ", ")}" `}in ${file}`;
  return { name, subject, from: Date.parse(validFrom), to: Date.parse(validTo) };
}

export const isValid = ({ from, to }: Validity, now: number): boolean => from <= now && now < to;

/** Tools usually renew when a third of the lifetime is left, so a working renewal never reaches the last quarter. */
export const needsRenewal = ({ from, to }: Validity, now: number): boolean =>
  now < from || to - now <= Math.min(noticeMsMax, (to - from) / 4);

/** Whether to mention the date at the start. Only a tool issues certificates for a day or two, and it also renews them. */
export const endsWithinWeeks = ({ from, to }: Validity, now: number): boolean =>
  to - now <= 21 * dayMs && to - from > 2 * dayMs;

export function describeValidity({ name, from, to }: Validity, now: number): string {
  const date = (ms: number): string => new Date(ms).toISOString().replace(".000", "");
  if (now < from) return `${name} is not valid before ${date(from)}. Check this machine's clock.`;
  return now < to
    ? `${name} expires at ${date(to)}. Renew it before then, or new connections will fail.`
    : `${name} expired at ${date(to)}, so new connections that depend on it fail. Renew it.`;
}
