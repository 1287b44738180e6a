// The cluster reads its runs and objects for the console, so the console needs no package for them.
import type { Inspector } from "@coterie/cluster";
import type { ConsoleCluster } from "../console-cluster.ts";
import { shortened } from "../format.ts";
import type { Link, TextCell } from "../panel.ts";

export type Answer<Method extends keyof Inspector> = NonNullable<
  Awaited<ReturnType<Required<Inspector>[Method]>>
>;
export type RunRow = Answer<"runs">["runs"][number];
export type RunView = Answer<"run">;
export type TypeAddress = Pick<RunRow, "prefix" | "type">;
export type Address = Pick<RunRow, "prefix" | "type" | "name">;

export const runsTitle = "Runs";
export const defaultPrefix = "$objects/";

export function inspectorOf({ inspector }: ConsoleCluster): Inspector {
  if (inspector) return inspector;
  throw new Error("Pass createConsole the whole result of openCluster, and update @coterie/cluster.");
}

/** Whether there can be anything to inspect. A cluster without an inspector and without a store has no runs or objects. */
export const mayHaveObjects = (cluster: ConsoleCluster): boolean =>
  cluster.inspector !== undefined || cluster.status().services.includes("store");

/** A type in addresses. Its name has no `@` and no slash. */
export const typeId = ({ prefix, type }: TypeAddress): string =>
  prefix === defaultPrefix ? type : `${type}@${encodeURIComponent(prefix)}`;

export const typeText = ({ prefix, type }: TypeAddress): string =>
  prefix === defaultPrefix ? type : `${type} (${prefix})`;

/** Undefined if no type can have this id. */
export function typeAt(id: string): TypeAddress | undefined {
  const [, type, prefix] = /^([\w.-]{1,64})(?:@([^/]+))?$/.exec(id) ?? [];
  try {
    return type ? { type, prefix: prefix ? decodeURIComponent(prefix) : defaultPrefix } : undefined;
  } catch {
    return undefined;
  }
}

export const idOf = (address: Address): string => `${typeId(address)}/${address.name}`;

export function addressAt(id: string): Address | undefined {
  const slash = id.indexOf("/");
  const [type, name] = [typeAt(id.slice(0, Math.max(0, slash))), id.slice(slash + 1)];
  return type && name.length <= 512 && !name.includes("\0") ? { ...type, name } : undefined;
}

/** The empty text is a valid name, and would make an invisible link. */
export const nameText = ({ name }: Address): string => name || '""';

/** The address of a client is `@` and its id. */
export function workerCell(worker: string | undefined): TextCell {
  if (worker === undefined) return { text: "none", tone: "warn" };
  if (!worker.startsWith("@")) return { text: worker, link: { panel: "Members" } };
  return { text: shortened(worker.slice(1), 20), link: { panel: "Clients", search: worker.slice(1) } };
}

export const runLink = (address: Address): Link => ({ panel: runsTitle, item: idOf(address) });

export const runsLink = (type: TypeAddress, filters: Link["filters"] = {}): Link => ({
  panel: runsTitle,
  filters: { workflow: typeId(type), ...filters },
});

/** Counts of runs and alarms stop at this number. */
export const countMax = 1_000;

/** A number in `filters` that pages through a detail. */
export const pageNumber = (text = ""): number | undefined =>
  /^\d{1,15}$/.test(text) ? Number(text) : undefined;
