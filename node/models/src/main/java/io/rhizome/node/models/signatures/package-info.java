// SPDX-License-Identifier: Apache-2.0
/**
 * Finds new signatures for the models of a revoked operator. Start reading at {@link
 * io.rhizome.node.models.signatures.SignatureRepair}.
 */
@NullMarked
package io.rhizome.node.models.signatures;

import org.jspecify.annotations.NullMarked;
