import { createHost, type Host } from "@coterie/host";

/**
 * A host on a loopback port below the range from which systems choose ports for connections and for port 0.
 * So no other process takes the port while this host is down, and it can start again at the same address.
 */
export async function hostOnLoopback(id: string, directory: string, address?: string): Promise<Host> {
  if (address !== undefined) return await createHost({ id, listen: address, directory });
  for (;;) {
    const port = 10_000 + Math.floor(Math.random() * 20_000);
    try {
      return await createHost({ id, listen: `tcp://127.0.0.1:${port}`, directory });
    } catch (error) {
      if ((error as { code?: string }).code !== "ERR_ADDRESS_IN_USE") throw error;
    }
  }
}
