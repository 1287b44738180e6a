import { protocols } from "../../node/consensus.ts";
import type { NodeExtension } from "../../node/extension.ts";
import { openBank } from "../bank/bank.ts";
import { bankRoutes } from "../bank/routes.ts";
import { openDocuments } from "../documents/documents.ts";
import { documentRoutes } from "../documents/routes.ts";
import { nodePage } from "../page-server/node-page.ts";
import { openRumors, traceRoutes } from "../trace/node-routes.ts";
import { Trace } from "../trace/trace.ts";
import { type LabSettings, noLabSettings } from "./lab-settings.ts";
import { withLinkFaults } from "./link-faults.ts";
import { Reports } from "./reports.ts";

/** Selects which of the laboratory's parts a node has. */
export interface LabParts {
  /** The shared texts. */
  readonly documents: boolean;
  /** The page for browsers. */
  readonly page: boolean;
  /** The bank of `--scenario bank`. */
  readonly bank: boolean;
}

/**
 * Adds the parts that the page shows to a node: shared texts, the bank, recorded messages and link faults. `lab` returns the
 * supervisor's current settings. Without a supervisor, messages are not recorded, links have no faults, and there is a bank
 * only with `parts.bank`.
 */
export function labExtension(parts: LabParts, lab?: () => LabSettings): NodeExtension {
  let trace: Trace | undefined;
  return {
    wrapHost(host) {
      if (lab === undefined) return host;
      const faults = {
        isCut: (to: string) => lab().cut.includes(to),
        delayMs: (to: string) => lab().slow[to] ?? 0,
      };
      // @coterie/clocks: a vector clock on each message that the page can replay.
      trace = new Trace(withLinkFaults(host, faults), () => lab().trace);
      return trace.host;
    },
    async open({ settings, host, keys, gossip, openLog }) {
      await using opening = new AsyncDisposableStack();
      // @coterie/crdt: the shared text, with a replica on each member of the keys' log.
      const documents = parts.documents ? opening.use(await openDocuments(host, keys.log)) : undefined;
      // @coterie/commit and @coterie/hashing: transfers between three groups, on Raft or Paxos.
      // It opens with the node, because its groups must follow each change of the members.
      const logs = { voters: settings.voters, log: openLog, legacyLog: protocols[settings.consensus].open };
      const bank = parts.bank || trace ? opening.use(await openBank(host, logs)) : undefined;
      const reports = opening.use(new Reports(settings.consensus, host, keys, gossip));
      // @coterie/gossip: rumors, which spread among the members that gossip has found.
      const rumors = trace && gossip && opening.use(openRumors(host, gossip));
      const opened = opening.move();
      return {
        ...(parts.page && {
          addPage: nodePage({
            reports,
            hasDocuments: documents !== undefined,
            elsewhere: () => (lab?.() ?? noLabSettings).page,
          }),
        }),
        addRoutes(server) {
          if (bank) bankRoutes(server, bank);
          if (documents) documentRoutes(server, documents);
          if (trace) traceRoutes(server, trace, rumors);
        },
        [Symbol.asyncDispose]: () => opened.disposeAsync(),
      };
    },
  };
}
