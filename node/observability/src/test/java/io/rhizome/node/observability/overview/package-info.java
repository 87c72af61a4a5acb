// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.observability.overview;

import org.jspecify.annotations.NullMarked;
