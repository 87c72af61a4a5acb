// SPDX-License-Identifier: Apache-2.0
/**
 * The commands that read, change, back up and recover policy. Start reading at {@link
 * io.rhizome.node.cli.policy.PolicyView}, through which commands of other packages change policy
 * too.
 */
@NullMarked
package io.rhizome.node.cli.policy;

import org.jspecify.annotations.NullMarked;
