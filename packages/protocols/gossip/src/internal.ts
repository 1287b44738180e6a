// For Coterie's own packages. Any release may change these exports.

export { membershipDescription } from "./node/membership/membership-metrics.ts";
