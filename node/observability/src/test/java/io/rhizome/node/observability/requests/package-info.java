// SPDX-License-Identifier: Apache-2.0
/** Tests of the sampling for requests. */
@NullMarked
package io.rhizome.node.observability.requests;

import org.jspecify.annotations.NullMarked;
