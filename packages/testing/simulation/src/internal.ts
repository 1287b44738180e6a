// For Coterie's own tools. Any release may change these exports.

export { tellAnswers } from "./plan/answers.ts";
