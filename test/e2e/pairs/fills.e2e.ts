import { availability, prometheus, prometheus3, victoriaMetrics } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { describeFills, type FillScenario } from './fill-scenario.ts';

const PACKAGED: FillScenario = { title: 'the packaged Prometheus', packaged: true, namesTenants: false };
const NEWER: FillScenario = {
  title: 'Prometheus 3 with remote write 2.0',
  packaged: false,
  namesTenants: true,
  protobufMessage: 'io.prometheus.write.v2.Request',
};

const describeWith = await requires(prometheus, victoriaMetrics);
const describeWithPrometheus3 = await requires(prometheus3);
const hasPrometheus3 = (await availability(prometheus3)).missing === undefined;

describeWith('a target that only the elected replica cannot scrape', () => {
  describeFills(hasPrometheus3 ? [PACKAGED, NEWER] : [PACKAGED]);

  // This reports the scenario as skipped or its requirement as missing.
  if (!hasPrometheus3) {
    describeWithPrometheus3('Prometheus 3', () => {
      describeFills([NEWER]);
    });
  }
});
