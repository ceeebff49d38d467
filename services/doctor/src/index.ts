export { spreadFindings } from './checks/spread.ts';
export { doctorHandlers } from './console/handlers.ts';
export { differenceFindings } from './findings/instances.ts';
export type { DoctorHost, Inspected, Installation } from './installation.ts';
