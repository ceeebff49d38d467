import type { Program } from '@tandem/testing';

const BASE = 'go.opentelemetry.io/collector';
const COMPONENTS = ['otelcol', 'receiver/otlpreceiver', 'processor/batchprocessor', 'exporter/otlphttpexporter'];

/** The Collector's telemetry about itself is left out, because it would be much of the build. */
const SOURCE = `package main

import (
	"os"

	"${BASE}/component"
	"${BASE}/confmap"
	"${BASE}/confmap/provider/fileprovider"
	"${BASE}/exporter/otlphttpexporter"
	"${BASE}/otelcol"
	"${BASE}/processor/batchprocessor"
	"${BASE}/receiver/otlpreceiver"
	"${BASE}/service/telemetry"
)

func factories() (all otelcol.Factories, err error) {
	all.Telemetry = telemetry.NewFactory(func() component.Config { return &map[string]any{} })
	if all.Receivers, err = otelcol.MakeFactoryMap(otlpreceiver.NewFactory()); err != nil {
		return
	}
	if all.Processors, err = otelcol.MakeFactoryMap(batchprocessor.NewFactory()); err != nil {
		return
	}
	all.Exporters, err = otelcol.MakeFactoryMap(otlphttpexporter.NewFactory())
	return
}

func main() {
	files := confmap.ResolverSettings{
		ProviderFactories: []confmap.ProviderFactory{fileprovider.NewFactory()},
		DefaultScheme:     "file",
	}
	command := otelcol.NewCommand(otelcol.CollectorSettings{
		BuildInfo:              component.NewDefaultBuildInfo(),
		Factories:              factories,
		ConfigProviderSettings: otelcol.ConfigProviderSettings{ResolverSettings: files},
	})
	if command.Execute() != nil {
		os.Exit(1)
	}
}
`;

/** The OpenTelemetry Collector, with the OTLP receiver, the batch processor and the OTLP/HTTP exporter. */
export const COLLECTOR: Program = {
  binary: 'otelcol',
  goBuild: {
    modules: [...COMPONENTS.map((name) => `${BASE}/${name}@v0.165.0`), `${BASE}/confmap/provider/fileprovider@v1.71.0`],
    main: { source: SOURCE },
  },
};
