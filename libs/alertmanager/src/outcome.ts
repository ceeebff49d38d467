export { failure, success, type Outcome } from '@tandem/prometheus/series';
