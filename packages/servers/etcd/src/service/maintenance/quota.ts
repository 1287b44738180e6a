import { repeat } from "../../repeat.ts";
import type { Backend } from "../backend.ts";

const checkMs = 250;

/** The quota is replicated, so that all members refuse the same writes. The leader's option sets it. */
export function keepQuota({ api, host }: Backend, bytesMax: number): Disposable {
  return repeat(host.clock, checkMs, async () => {
    if (api.bytesMax !== bytesMax && api.status().leader === host.id)
      await api.propose({ type: "limit", bytesMax });
  });
}
