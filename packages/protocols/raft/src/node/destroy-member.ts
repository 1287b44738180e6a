import { type Host, nextOpening } from "@coterie/host";
import type { Opened } from "@coterie/log-engine";
import { destroyLog } from "@coterie/log-engine/internal";
import { bytesCodec, ChannelInUseError } from "@coterie/transport";

/**
 * Returns the `destroy` of a member that has just opened. `shared` destroys a group in a shared journal. The result does nothing
 * once the group has been opened again, because the data then belongs to the later member.
 */
export function destroyerOf(
  { host, epoch }: Pick<Opened<never, never, never, never, never>, "host" | "epoch">,
  folder: string,
  close: () => Promise<void>,
  shared?: () => Promise<void>,
): () => Promise<void> {
  const name = `${folder}/handles`;
  const opening = nextOpening(host, name);
  opening.end(opening.number);
  let destroyed: Promise<void> | undefined;

  const destroy = async (): Promise<void> => {
    if (!shared) await close();
    // A member opens its channel first, so none can open while this call holds the channel.
    using channel = shared ? undefined : freeChannel(host, folder);
    if (nextOpening(host, name).last > opening.number || channel === null)
      return host.warn(
        `destroy() has deleted nothing, because ${folder} was opened again. Call it on the latest handle.`,
      );
    if (shared) return shared();
    await destroyLog(host.disk, folder, epoch);
    await host.register?.release(folder);
  };
  return () => {
    destroyed ??= destroy().catch((error: unknown) => {
      destroyed = undefined;
      throw error;
    });
    return destroyed;
  };
}

/** Returns null if a member has the channel. A closed transport has no members. */
function freeChannel({ transport }: Pick<Host, "transport">, name: string): Disposable | null | undefined {
  try {
    return transport.open(name, bytesCodec);
  } catch (error) {
    return error instanceof ChannelInUseError ? null : undefined;
  }
}
