export { jsonCodec } from "@coterie/node-kit/wire";
export { collectionSizes } from "#node/collection-sizes";
export { interruptCall } from "#node/interrupt";
export { calmDisk, type DiskModel, type Platter } from "./disk/platter.ts";
export { AmbientUseError, PlanError, PlantError, UnknownNodeError, WorldOptionsError } from "./errors.ts";
export type { InterruptedCall, Interruption, WaitOptions } from "./interrupt.ts";
export type { Fate, NodeStep, Release } from "./machine.ts";
export type { HintModel } from "./network/hints.ts";
export { calmNetwork, type Disturbance, type NetworkModel, type Pair } from "./network/network.ts";
export { simulatedAddress } from "./network/transport.ts";
export { wideAreaNetwork, wideAreaSettings } from "./network/wide-area.ts";
export type { Answers } from "./plan/answers.ts";
export { drawPlan } from "./plan/draw.ts";
export type { CountedException } from "./plan/exceptions.ts";
export {
  type FaultKind,
  faultKinds,
  type Plan,
  parsePlan,
  type Settings,
  type Step,
} from "./plan/plan.ts";
export type { Outcome, Violation } from "./plan/run.ts";
export type { ShrinkOptions } from "./plan/shrink.ts";
export type { Planted, PlantedBug } from "./plant.ts";
export { shivizParser } from "./report/shiviz.ts";
export { type Report, type SimulateOptions, simulate } from "./simulate.ts";
export { faultAtEveryStep, type StepCounts } from "./steps/every-step.ts";
export { outsideStep, outsideSteps } from "./steps/outside.ts";
export type { CallOutcome, Scene, StepFault, SteppedOperation, Trial } from "./steps/trial.ts";
export type { Invariant, MemberChanges, Operation, Script, Stage, Suite, Workload } from "./suite.ts";
export type { Globals } from "./time/ambient.ts";
export { type Delay, pick, shuffle } from "./time/chance.ts";
export { watchTimers } from "./watch-timers.ts";
export { checkHeavyLoad, type HeavyLoad } from "./workloads/heavy-load.ts";
export { type RegisterCall, type RegistersAccess, registers } from "./workloads/registers.ts";
export {
  type CounterCall,
  type CountersAccess,
  counters,
  type KeyedOptions,
  type SetCall,
  type SetsAccess,
  sets,
} from "./workloads/sets-and-counters.ts";
export type { MachineModel } from "./world/machine-model.ts";
export type { Trace, TraceEntry } from "./world/trace.ts";
export type { SimulatedWarning } from "./world/warnings.ts";
export { type CrashKind, type NodeFailure, World, type WorldOptions } from "./world/world.ts";
