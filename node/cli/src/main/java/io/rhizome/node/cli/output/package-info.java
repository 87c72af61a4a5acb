// SPDX-License-Identifier: Apache-2.0
/**
 * Tables, JSON, progress bars, errors and exit statuses, as all commands print them. Depends on no
 * command. Start reading at {@link io.rhizome.node.cli.output.Table}.
 */
@NullMarked
package io.rhizome.node.cli.output;

import org.jspecify.annotations.NullMarked;
