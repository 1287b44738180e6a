import { type Coordination, createCoordination } from "@coterie/coordination";
import { coordinationFloor, coordinationMachine } from "@coterie/coordination/internal";
import { coordinationMethods } from "@coterie/coordination/internal/remote";
import { sleep } from "@coterie/node-kit";
import { floorVersion } from "../core/release.ts";
import type { FormerProcess, ServiceDescription, ServiceMachine } from "./description.ts";
import { coordinationOnClients } from "./on-clients.ts";

const waitMs = 10_000;
const noListener = { granted(): void {}, changed(): void {}, awaited(): void {} };

/** Locks, elections and small files. */
export const coordinationService: ServiceDescription<Coordination> = {
  ...coordinationOnClients,
  replication: {
    machines: () => new Map([["coordination", coordinationMachine(noListener) as ServiceMachine]]),
    versions: () => ({ [floorVersion]: coordinationFloor }),
    upgrade: () => ({ type: "advance", revision: 0 }),
    jump: (to) => ({ type: "advance", revision: to, isAfterLoss: true }),
  },
  open: ({ host, options, log, voters }) =>
    createCoordination(host, { ...options.coordination, log, voters }),
  methods: { coordination: (gateway, coordination) => coordinationMethods(gateway, coordination) },
  endSessions,
};

async function endSessions(
  coordination: Coordination & { readonly session?: number },
  { host, ids, isOpen }: FormerProcess,
): Promise<void> {
  const { clock } = host;
  // The session of this process has the same name, and a higher number than those of the former one.
  for (const until = clock.now() + waitMs; coordination.session === undefined; await sleep(clock, 10))
    if (clock.now() > until || !isOpen()) return;
  const own = coordination.session;
  for (let after: number | undefined = 0; after !== undefined;) {
    const page = await coordination.sessions({ after });
    for (const { id: session, node: id } of page.sessions) {
      if (!ids.includes(id) || (id === host.id && session >= own)) continue;
      // A session that is revoked first ends as lost, so the delays of its locks apply.
      await coordination.log.propose({ type: "revoke", session } as never);
      await coordination.log.propose({ type: "close", session });
    }
    after = page.next;
  }
}
