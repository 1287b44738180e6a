import { type Host, seededRandom } from "@coterie/host";
import { memoryDisk } from "@coterie/storage";

const clock = {
  now: () => performance.now(),
  wall: () => Date.now(),
  wake(at: number, act: () => void) {
    const timer = setTimeout(act, Math.max(0, at - performance.now()));
    return () => clearTimeout(timer);
  },
};

/** The parts of a host that a participant needs, with a disk in memory. `fail` throws. */
export function diskHost(): Host {
  const fail = (error: Error): never => {
    throw error;
  };
  const host: Partial<Host> = {
    id: "a",
    clock,
    disk: memoryDisk(),
    random: seededRandom(1),
    fail,
    warn() {},
  };
  return host as Host;
}
