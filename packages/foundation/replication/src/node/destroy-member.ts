import type { DestroyOptions, Opened } from "@coterie/log-engine";
import { destroyLog } from "@coterie/log-engine/internal";
import { bytesCodec, type Host, nextOpening } from "@coterie/node-kit";
import { ChannelInUseError } from "@coterie/transport";

/**
 * Returns the `destroy` of a member that has just opened. `shared` destroys a group in a shared journal. The result rejects
 * once the group has been opened again, because the data then belongs to the later member.
 */
export function destroyerOf(
  { host, epoch, protocol }: Pick<Opened<never, never, never, never, never>, "host" | "epoch" | "protocol">,
  folder: string,
  close: () => Promise<void>,
  shared?: (check: () => void, options?: DestroyOptions) => Promise<void>,
): (options?: DestroyOptions) => Promise<void> {
  const name = `${folder}/handles`;
  const opening = nextOpening(host, name);
  opening.end(opening.number);
  let destroyed: Promise<void> | undefined;

  const demandLatest = (isOpening = false): void => {
    if (isOpening || nextOpening(host, name).last > opening.number)
      throw new protocol.errors.GroupStateError(
        `destroy() has deleted nothing, because ${folder} was opened again. Call it on the latest handle.`,
      );
  };
  const destroy = async (options?: DestroyOptions): Promise<void> => {
    if (shared) return shared(demandLatest, options);
    await close();
    // A member opens its channel first, so none can open while this call holds the channel.
    using channel = freeChannel(host, folder);
    demandLatest(channel === null);
    if (options?.rejoins) await host.register?.forgetHistory?.(folder);
    await destroyLog(host.disk, folder, epoch);
    await host.register?.release(folder);
  };
  return (options) => {
    destroyed ??= destroy(options).catch((error: unknown) => {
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
