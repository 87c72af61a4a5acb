// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.core.identity;

import org.jspecify.annotations.NullMarked;
