// SPDX-License-Identifier: Apache-2.0
@NullMarked
package io.rhizome.node.features.recall;

import org.jspecify.annotations.NullMarked;
