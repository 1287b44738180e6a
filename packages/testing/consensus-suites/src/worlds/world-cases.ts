import type { LogCase } from "@coterie/log-engine/contract";
import { crashCases, namedCrashCase } from "./crashes.ts";
import { diskFaultCases, failingDiskCase } from "./failing-disk.ts";
import { partitionCase } from "./partitions.ts";
import type { TriedMember } from "./scene.ts";

/**
 * Cases with one fault each, which is tried at every place where it can occur. With `lacking`, any member that reaches a quorum
 * can lead, even if it lacks entries.
 */
export function worldCases(suite: TriedMember, { lacking }: { readonly lacking: boolean }): LogCase[] {
  return [
    ...crashCases(suite),
    namedCrashCase(suite),
    ...diskFaultCases(suite),
    failingDiskCase(suite),
    partitionCase(suite, lacking),
  ];
}
