import { type Closable, closable, type Host, requireHost } from "@coterie/node-kit";
import { settingsOf, type ZooKeeperOptions } from "../options.ts";
import { admit } from "./connection.ts";
import { type Admit, plainListener, tlsListener } from "./listeners.ts";
import { adminListener, prometheusListener } from "./monitoring/http.ts";
import { Server, type ZooKeeper } from "./server.ts";

/** Starts a server and listens for clients. Throws `ZooKeeperOptionError`, and errors of the log and the system. */
export async function createZooKeeper(host: Host, options: ZooKeeperOptions): Promise<ZooKeeper & Closable> {
  const settings = settingsOf(options);
  requireHost("createZooKeeper", host);
  const server = new Server(host, settings);
  await server.join();
  try {
    server.keepVotes();
    await listen(server, host);
  } catch (error) {
    await server[Symbol.asyncDispose]();
    throw error;
  }
  return closable(server);
}

async function listen(server: Server, host: Host): Promise<void> {
  const { listeners } = server;
  const { plain, port, address, tls, admin, prometheus } = server.settings;
  const onClient: Admit = (socket, subject) => admit(server, socket, subject);
  if (tls)
    await listeners.open(
      "tls",
      tlsListener(tls, listeners.certificates, onClient),
      tls.port,
      tls.address ?? address,
    );
  if (plain) await listeners.open("plain", plainListener(onClient), port, address);
  if (prometheus)
    await listeners.open(
      "prometheus",
      prometheusListener(server),
      prometheus.port,
      prometheus.address ?? address,
    );
  if (!admin) return;
  try {
    await listeners.open("admin", adminListener(server, admin.path), admin.port, admin.address ?? address);
  } catch (error) {
    if (!admin.optional) throw error;
    host.warn(`The admin server is not running. Give it another port: ${(error as Error).message}`);
  }
}
