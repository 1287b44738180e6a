import shared from "../../../ava.config.js";

// Each wait has its own limit. On a busy machine, one scenario takes longer than the usual timeout.
export default { ...shared, files: ["test/*.trial.ts"], timeout: "30m" };
