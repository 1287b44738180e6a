const unitsMs: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1_000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};

/** The milliseconds of a `grpc-timeout` header. Undefined if it is missing or malformed. */
export function timeoutMsOf(header: string | undefined): number | undefined {
  if (header === undefined || !/^\d{1,8}[HMSmun]$/.test(header)) return undefined;
  return Number.parseInt(header, 10) * unitsMs[header.at(-1)!]!;
}
