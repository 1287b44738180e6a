import { aborted, parseEndpoint, StoreClient, table } from "@coterie/server/internal";
import { NodeStartError } from "../../errors.ts";
import { Lab } from "../lab.ts";
import { openLab } from "../server/server.ts";
import { joinedBefore } from "../supervisor/joined.ts";
import type { LayoutOptions } from "../supervisor/layout.ts";
import { Supervisor } from "../supervisor/supervisor.ts";

export interface StartOptions extends Omit<LayoutOptions, "bank" | "between"> {
  /** `HOST:PORT` of the page, or false for no page. Default: on loopback, at the port below the first node's port. */
  readonly page?: string | boolean;
  readonly say: (text: string) => void;
  /** Aborting this signal ends the run. */
  readonly signal: AbortSignal;
}

const tellEveryMs = 5_000;

function describe(supervisor: Supervisor, leader: string, page: string | undefined): string {
  const rows = supervisor.running.map((member) => [
    member.id,
    member.id === leader ? "leader" : "follower",
    member.pid ?? "",
    member.url,
    member.settings.directory,
  ]);
  const [first, , third] = supervisor.running;
  const leaderPid = supervisor.member(leader).pid;
  return [
    table(["node", "role", "pid", "http", "data"], rows),
    "",
    ...(page === undefined ? [] : [`Open ${page} in a browser to see the cluster and inject faults.`, ""]),
    "Or try in another terminal:",
    `  curl -X PUT -d hello ${first!.url}/kv/greeting`,
    process.platform === "win32"
      ? `  taskkill /F /PID ${leaderPid}`
      : `  kill -9 ${leaderPid}        # the leader; it restarts after 2 s`,
    `  curl ${(third ?? first!).url}/kv/greeting`,
    "",
    "Ctrl-C stops the cluster.",
  ].join("\n");
}

/** In a node's error message, replaces the node's options with the options of this command. */
function withOwnOptions(words: string): string {
  return words.replace("choose another address with --http", "choose other ports with --port");
}

/** Prints which nodes are not ready yet, because starting a cluster can take a while on a busy machine. */
function sayProgress({ members }: Supervisor, say: (text: string) => void): NodeJS.Timeout {
  let seconds = 0;
  return setInterval(() => {
    seconds += tellEveryMs / 1_000;
    const awaited = members.filter(({ listening }) => !listening).map(({ id }) => id);
    const what = awaited.length > 0 ? `for ${awaited.join(", ")} to start` : "until they have a leader";
    say(`  ... ${seconds} s, waiting ${what}`);
  }, tellEveryMs);
}

/** Stops removed nodes, because only the leader knows about their removal. Resolves with the names of these nodes. */
async function stopRemoved(lab: Lab, leader: string): Promise<string[]> {
  const members = await new StoreClient([leader]).members().catch(() => undefined);
  const removed = members ? lab.members.filter(({ id }) => !members.some((member) => member.id === id)) : [];
  for (const member of removed) await lab.forget(member);
  return removed.map(({ id }) => id);
}

/** Runs a cluster on this machine until `signal` is aborted. Restarts nodes that are killed from outside. */
export async function start(options: StartOptions): Promise<void> {
  const { cluster, directory, port, signal } = options;
  const asked = typeof options.page === "string" ? parseEndpoint("page", options.page) : undefined;
  await using supervisor = await Supervisor.create(options, {
    restartAfterMs: 2_000,
    isTraced: true,
    onEnded: (member, ending) => {
      lab.note(`${member.id} ended`);
      options.say(
        ending.signal
          ? `${member.id} was ended by ${ending.signal}; it restarts in 2 s`
          : `${member.id} has stopped and stays down: ${withOwnOptions(ending.lastError) || `see ${member.logFile}`}`,
      );
    },
  });
  for (const joined of await joinedBefore(supervisor.members.map(({ settings }) => settings)))
    supervisor.add(joined);
  await using lab = new Lab(cluster, supervisor, directory);
  const interrupted = aborted(signal);
  options.say(`starting ${options.nodes} nodes on ${options.directory}`);
  const started = supervisor.start().catch((error: Error) => {
    throw error instanceof NodeStartError ? new NodeStartError(withOwnOptions(error.message)) : error;
  });
  const progress = sayProgress(supervisor, options.say);
  const leader = await Promise.race([started, interrupted]).finally(() => clearInterval(progress));
  if (leader) {
    for (const id of await stopRemoved(lab, supervisor.member(leader.id).url))
      options.say(`${id} was removed from the cluster, and stays down`);
    await using page =
      options.page === false ? undefined : await openLab(lab, asked, port === 0 ? 0 : port - 1);
    if (page) supervisor.showAt(page.origin);
    options.say(describe(supervisor, leader.id, page?.address));
    await interrupted;
  }
  options.say("stopping");
}
