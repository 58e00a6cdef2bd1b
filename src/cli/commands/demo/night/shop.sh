# shellcheck shell=sh
# Creates the project of `leasehold demo night` in the current directory, which has an empty directory `tests`.
set -eu

write() {
    while IFS= read -r line; do printf '%s\n' "$line"; done >"$1"
}

write TODO.md <<'END'
- [ ] Fix the rounding of discounts
- [ ] Charge shipping by weight
- [ ] Write a thank-you note for our customers

## Receipts
1. [ ] Add format_price()
2. [ ] Use it on the receipt
END

write .leasehold.toml <<'END'
check = "sh tests/run.sh"
prove = true
END

write discount.sh <<'END'
# discounted CENTS PERCENT prints the reduced price, to the nearest cent.
discounted() {
    echo $(($1 * (100 - $2) / 100))
}
END

write shipping.sh <<'END'
# shipping CENTS KILOGRAMS prints the cost of shipping an order.
shipping() {
    if [ "$1" -ge 5000 ]; then
        echo 0
    else
        echo 490
    fi
}
END

write receipt.sh <<'END'
# receipt_line NAME CENTS prints one line of a receipt.
receipt_line() {
    echo "$1: $2 cents"
}
END

write tests/run.sh <<'END'
# expect WHAT A OPERATOR B fails unless the comparison holds.
expect() {
    [ "$2" "$3" "$4" ] && return
    echo "FAILED: $1: got $2, expected $4"
    exit 1
}

for file in ./*.sh tests/test_*.sh; do
    . "$file"
done
echo 'all tests passed'
END

write tests/test_discount.sh <<'END'
expect 'a discount lowers the price' "$(discounted 2000 10)" -eq 1800
END

write tests/test_shipping.sh <<'END'
expect 'a small order pays for shipping' "$(shipping 1200 1)" -eq 490
expect 'a large order ships free' "$(shipping 5000 1)" -eq 0
END

git init --quiet --initial-branch=main
git config user.name demo
git config user.email demo@example.com
git add .
git commit --quiet --message 'Start the shop'
