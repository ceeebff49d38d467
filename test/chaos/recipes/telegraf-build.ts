import type { Program } from '@tandem/testing';

/** The tests build Telegraf with only those plugins that the manual's recipes use. */
export const TELEGRAF: Program = {
  binary: 'telegraf',
  goBuild: {
    modules: ['github.com/influxdata/telegraf@v1.37.2'],
    main: { package: 'github.com/influxdata/telegraf/cmd/telegraf' },
    tags: [
      'custom',
      'inputs.http',
      'parsers.prometheus',
      'outputs.http',
      'serializers.prometheusremotewrite',
      'inputs.kafka_consumer',
      'parsers.json',
      'outputs.file',
      'serializers.json',
    ],
  },
};
