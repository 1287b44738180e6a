import { type Command, Option } from "commander";
import { whole } from "./arguments.ts";
import { withVariables } from "./variables.ts";

const help = (name: string): string => `
Variables:
  COTERIE_ID             this node's name; default: the one in its folder, or the host name
  COTERIE_DATA           this node's folder; default: data/coterie
  COTERIE_LISTEN         tcp://HOST:PORT for the other nodes; default: port 7201 with a secret, else closed
  COTERIE_ADVERTISE      where the other nodes reach this one, if that differs
  COTERIE_SEEDS          where to find the other nodes: tcp://HOST:PORT,... or dns://NAME:PORT
  COTERIE_FOUNDERS       the nodes that begin the cluster together; remove it after the first start
  COTERIE_SECRET         needed between machines; the same on all nodes, from: openssl rand -hex 32
  COTERIE_TOKENS         tokens besides those of "tokens create", also to replace a lost one
  COTERIE_METRICS_TOKEN  the token for /metrics, instead of a token with the scope cluster:read
  COTERIE_QUOTA          how much data the cluster may hold, such as 20GB
  COTERIE_BACKUP_URL     s3://BUCKET/PREFIX or a folder, for a continuous backup
  COTERIE_BACKUP_KEY     encrypts that backup, from: openssl rand -hex 32
The other variables of openCluster apply too.

One node needs no settings. To start three nodes on one machine:

  export COTERIE_SEEDS=tcp://127.0.0.1:7201,tcp://127.0.0.1:7211,tcp://127.0.0.1:7221
${["a", "b", "c"].map((id, i) => `  COTERIE_FOUNDERS=a,b,c COTERIE_ID=${id} COTERIE_DATA=data/${id} COTERIE_LISTEN=tcp://127.0.0.1:72${i}1 ${name} serve --http 127.0.0.1:72${i}0 &`).join("\n")}
  export COTERIE_URL=http://127.0.0.1:7200
  ${name} ready --all-voters

To add a node, start it with a new id, an empty folder and the seeds, but without founders.
To restore a backup, stop all nodes, and start them with empty folders and --restore. Then remove that flag.`;

export function serveCommand(program: Command): void {
  withVariables(program.command("serve"))
    .summary("run a node with the store, locks, queues, jobs and workflows, for clients")
    .description(
      "Run a node with the store, locks, queues, jobs and workflows, for clients that have COTERIE_URL.",
    )
    .option("--http <host:port>", "where to serve clients, the console, probes and metrics", "127.0.0.1:7200")
    .option("--voters <count>", "1, 3, 5 or 7 voters once there are enough nodes; default: 3", whole(1, 7))
    .option("--tls-cert <file>", "serve HTTPS with this certificate")
    .option("--tls-key <file>", "the certificate's key")
    .addOption(
      new Option("--log-format <format>", "json prints one object for each message to standard output")
        .env("COTERIE_LOG_FORMAT")
        .choices(["text", "json"])
        .default("text"),
    )
    // The node reads the variables of these flags itself.
    .addOption(
      new Option("--restore <backup>", "if the folder is empty, begin from this file or continuous backup"),
    )
    .addOption(
      new Option(
        "--restore-at <time>",
        "the time to restore, such as 2026-01-31T14:05:00Z; default: the latest",
      ),
    )
    .addOption(new Option("--restore-branch <number>", "the branch to restore, as list-backup shows it"))
    .option("--restore-paused", "for a continuous backup: pause queues, alarms and workflows")
    .addHelpText("after", help(program.name()))
    .action(async (flags) =>
      (await import("../commands/nodes/serve.ts")).serve(flags, program.version() ?? ""),
    );
}
