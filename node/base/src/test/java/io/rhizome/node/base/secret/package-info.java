// SPDX-License-Identifier: Apache-2.0
/** Tests of the secrets that policy names. */
@NullMarked
package io.rhizome.node.base.secret;

import org.jspecify.annotations.NullMarked;
