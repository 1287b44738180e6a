import { readFileSync } from "node:fs";
import { decodeTextFile } from "@coterie/options";
import { EtcdOptionError } from "../errors.ts";
import type { CompactionOptions, EtcdOptions } from "../options.ts";
import { defaultBump, revisionMax } from "../service/maintenance/importing.ts";
import { type Port, portsOf, type TlsFiles, tlsOf } from "./client-flags.ts";
import type { Restore } from "./first-start.ts";
import { refused, withoutEffect } from "./flag-table.ts";
import { FlagValues, type Variables } from "./flag-values.ts";
import { defaultAdvice, type PeerConfiguration, peersOf } from "./peer-flags.ts";
import { refuseClusterVariables, settingNotices } from "./setting-notices.ts";

/** The configuration of a server. It comes from this command's own flags or from etcd's flags. */
export interface Configuration extends PeerConfiguration {
  readonly data: string;
  /** The first port is for clients. */
  readonly ports: readonly [Port, ...Port[]];
  readonly advertise: readonly string[];
  readonly tls: TlsFiles | undefined;
  /** Further options of `serveEtcd`. */
  readonly server: Partial<EtcdOptions>;
  readonly timing: { readonly heartbeatIntervalMs?: number; readonly electionTimeoutMs?: number };
  /** The snapshot that fills a new cluster. */
  readonly restore: Restore | undefined;
  readonly rootPassword: string | undefined;
  readonly consolePort: number | undefined;
  readonly insecureConsole: boolean;
  /** What the operator should know about the flags. */
  readonly notices: readonly string[];
}

const quotaBytesMax = 8 * 2 ** 30;

function compactionOf(flags: FlagValues): CompactionOptions | undefined {
  const name = "auto-compaction-retention";
  if (flags.choice("auto-compaction-mode", ["periodic", "revision"]) === "revision") {
    const revisions = flags.integer(name, 0);
    return revisions ? { revisions } : undefined;
  }
  const retentionMs = flags.durationMs(name, "h");
  return retentionMs ? { retentionMs } : undefined;
}

/** Leaves out undefined values, which would override defaults. */
function defined<Values extends object>(
  values: Values,
): { [Name in keyof Values]?: NonNullable<Values[Name]> } {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined)) as never;
}

/** Returns null for `--help`. Reads no file except a `--config-file`. Throws `EtcdOptionError`. */
export function configurationOf(
  args: readonly string[],
  variables: Variables = {},
  readText: (file: string) => string = (file) => decodeTextFile(readFileSync(file)),
): Configuration | null {
  const flags = new FlagValues(args, variables, readText);
  if (flags.isOn("help")) return null;
  for (const name of flags.names) {
    const refusal = refused.get(name);
    if (refusal && !refusal.except?.test(flags.text(name)!))
      throw new EtcdOptionError(`--${name} is not supported. ${refusal.advice}`);
  }
  refuseClusterVariables(flags, variables);
  const tls = tlsOf(flags);
  const ports = portsOf(flags, tls !== undefined);
  const peers = peersOf(flags);
  const name = flags.text("name");
  const progressMs = flags.durationMs("watch-progress-notify-interval", "ns");
  const file = flags.text("initial-snapshot");
  const bump = flags.integer("bump-revision", 0, revisionMax / 2) ?? defaultBump;
  const unused = flags.names.filter((one) => withoutEffect.has(one));
  return {
    ...peers,
    data: flags.text("data") ?? flags.text("data-dir") ?? (name ? `${name}.etcd` : "etcd-data"),
    ports,
    advertise: flags.list("advertise-client-urls"),
    tls,
    server: defined({
      requestBytesMax: flags.integer("max-request-bytes", 0) || undefined,
      quotaBytes: flags.integer("quota-backend-bytes", 0, quotaBytesMax) || undefined,
      txnOpsMax: flags.integer("max-txn-ops", 0) || undefined,
      progressMs: progressMs ? Math.max(100, progressMs) : undefined,
      compaction: compactionOf(flags),
      json: flags.isOn("enable-grpc-gateway"),
    }),
    timing: defined({
      heartbeatIntervalMs: flags.integer("heartbeat-interval", 1, 50_000),
      electionTimeoutMs: flags.integer("election-timeout", 1, 50_000),
    }),
    restore: file === undefined || peers.joins ? undefined : { file, bump },
    rootPassword: flags.text("root-password"),
    consolePort: flags.integer("console", 0, 65_535),
    insecureConsole: flags.isOn("insecure-console") ?? false,
    notices: [
      ...(unused.length > 0 ? [`These flags have no effect on this server: --${unused.join(", --")}.`] : []),
      ...(peers.closedAdvice && peers.closedAdvice !== defaultAdvice
        ? [`This server admits no other members. Before you add one: ${peers.closedAdvice}`]
        : []),
      ...settingNotices(flags, variables),
    ],
  };
}
