// Reads, checks and renews the certificates of links and of ports for clients.
export { type Certificates, checkCertificates } from "./check.ts";
export { type CertificateNames, type CertificateSource, type Pems, pemFiles } from "./source.ts";
export { type CertificateMetrics, CertificateWatch, type CertificateWatchParts } from "./watch.ts";
