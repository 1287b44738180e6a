export {
  acceptSimulated,
  type SimulatedDialer,
  serveSimulated,
  simulatedDialer,
  simulatedLink,
} from "@coterie/client-protocol/internal/testing";
