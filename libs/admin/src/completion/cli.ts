import { Argument } from 'commander';

import type { TandemCommand } from '../command/tandem-command.ts';
import type { OtherFlags } from './candidates.ts';
import type { Shell } from './script.ts';

const SHELLS: readonly Shell[] = ['bash', 'zsh', 'fish'];

export function addCompletionCommand(program: TandemCommand, loadOtherFlags: () => Promise<OtherFlags>): void {
  program
    .command('completion')
    .description('print a script that completes commands, flags and files in a shell')
    .example('tandem completion bash > ~/.local/share/bash-completion/completions/tandem')
    .example('tandem completion zsh > ~/.zfunc/_tandem')
    .example('tandem completion fish > ~/.config/fish/completions/tandem.fish')
    .addArgument(new Argument('<shell>', 'bash, zsh or fish').choices(SHELLS))
    .note('The folder must exist, and for zsh be in $fpath. Write the file again after an upgrade.')
    .action(async (shell: Shell) => {
      const { completionScript } = await import('./script.ts');
      console.log(completionScript(shell, program, await loadOtherFlags()));
    });
}
