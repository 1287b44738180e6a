import { createQueues, type Queues } from "@coterie/queue";
import { type BaseQueues, queuesFloor, queuesMachine } from "@coterie/queue/internal";
import { endFormerSessions, queuesMethods } from "@coterie/queue/internal/remote";
import { Scheduler, tasksMethods } from "@coterie/tasks/internal/remote";
import { floorVersion } from "../core/release.ts";
import { guardReservedQueues } from "../tokens/reserved-queues.ts";
import type { ServiceDescription, ServiceMachine } from "./description.ts";
import { queuesOnClients } from "./on-clients.ts";
import { withFolder } from "./options.ts";

const schedulers: WeakMap<Queues, Scheduler> = new WeakMap();

/** The scheduler fires the stored schedules once a node's queues are open, even if the program uses no tasks. */
export const schedulerOf = (queues: Queues): Scheduler => schedulers.get(queues)!;

/** The queues, and the tasks that are built on them. */
export const queuesService: ServiceDescription<Queues> = {
  ...queuesOnClients,
  readsFiles: true,
  replication: {
    machines(host, { queues, stateFolder }) {
      const { folder } = withFolder("queues", queues, stateFolder);
      return new Map([["queues", queuesMachine(host, "queues", folder) as ServiceMachine]]);
    },
    versions: () => ({ [floorVersion]: queuesFloor }),
    upgrade: (version) => ({ type: "upgrade", version }),
    jump: (to) => ({ type: "jump", version: 8, to }),
  },
  async open({ host, boundedHost, options, log, voters, meter, quotas, jumped, use }) {
    const own = withFolder("queues", options.queues, options.stateFolder);
    const queues = await createQueues(boundedHost, { ...own, log, voters });
    meter.watch(queues);
    schedulers.set(queues, use(new Scheduler(host, queues, jumped)));
    quotas.addQueues(queues);
    return queues;
  },
  beforeLastUpload: (queues) => (queues as BaseQueues).whenSettled(),
  methods: {
    queues: (gateway, queues) => queuesMethods(gateway, queues, { guard: guardReservedQueues }),
    tasks: (_, queues) => tasksMethods(queues, schedulerOf(queues)),
  },
  endSessions: (queues, { host, ids }) => endFormerSessions(host, queues, ids),
};
