// SPDX-License-Identifier: Apache-2.0
/**
 * Makes and redeems pairing codes. Start reading at {@link io.rhizome.node.cli.pairing.CodeMaker}
 * for the operator's side, and at {@link io.rhizome.node.cli.local.pairing.CodeRedeemer} for that
 * of {@code join} and {@code connect}. The exchange itself is the daemon's feature {@code pairing}.
 */
@NullMarked
package io.rhizome.node.cli.pairing;

import org.jspecify.annotations.NullMarked;
