import { checkStateMachine } from "@coterie/log-engine/testing";
import { allowMissIfShort } from "@coterie/test-support";
import { limits } from "../../src/core/limits.ts";
import { Machine } from "../../src/core/machine.ts";
import { drawCommand, drawSettings } from "./draws.ts";
import { QueuesModel } from "./model.ts";

/** Passes the machine's events to `emit`. */
export const emitting = (machine, emit) =>
  Object.assign(machine, {
    onDelivered: ({ id, session, consumer, attempt }) =>
      emit({ delivered: { id, session, consumer, attempt } }),
    onOverdue: ({ id, attempt }) => emit({ overdue: { id, attempt } }),
    onDied: ({ id }, reason) => emit({ died: { id, reason } }),
  });

export const observe = (machine) => [
  machine.state.nextDue,
  machine.state.timers.shift,
  machine.state.usedBytes,
  machine.query({ type: "list-queues", after: "", search: "", limit: 9 }),
  machine
    .query({ type: "queues" })
    .map((queue) => machine.query({ type: "list-messages", queue, limit: 99 })),
];

/** Compares a machine in memory with the model, and changes `limits`. `onStep` gets each command that has passed. */
export const checkModel = ({ seeds, situations, onStep }) =>
  checkStateMachine({
    seeds,
    commands: 80,
    // Short times, so that commands arrive just before and just when leases and timers end.
    pauseMsMax: 3,
    idleMsMax: 300,
    situations,
    settings(random) {
      const settings = drawSettings(random);
      Object.assign(limits, settings.limits);
      return settings;
    },
    create: (emit, run) => Object.assign(emitting(new Machine(), emit), { model: new QueuesModel(run) }),
    draw: (_random, { state }, at, run) => drawCommand(state, at, run),
    // Timers and deliveries in the same command may remove the reason for a refusal.
    isRefused: (result, { state, model }) =>
      result.refused !== undefined && model.nextDue() > state.time && state.delivered.length === 0,
    inspect(machine, command, result, run, step) {
      machine.model.follow(machine, command, result, step);
      onStep?.(run.settings, command, step.at);
    },
    observe,
  }).catch(allowMissIfShort);
