# shellcheck shell=sh
# The stand-in for a coding agent in `leasehold demo night`. It knows the items of shop.sh by heart, and prints the events of
# Claude Code. It runs no other program.
#
# Usage: DEMO_DIRECTORY=DIRECTORY stand-in.sh [FLAG...] [--resume SESSION] -- PROMPT
set -eu

gate=$DEMO_DIRECTORY/gate
starts=$DEMO_DIRECTORY/starts
session=
while [ "$1" != -- ]; do
    [ "$1" != --resume ] || session=$2
    shift
done
# What follows a rule in the prompt is from leasehold.
request=${2:-}
request=${request%%'

---
'*}

# Only the fixed texts of this file go into events, so nothing needs escaping.
start() {
    session=$1
    printf '{"type":"system","subtype":"init","session_id":"%s"}\n' "$session"
}

use() { # TOOL FILE
    printf '{"type":"assistant","message":{"content":[{"type":"tool_use","name":"%s","input":{"file_path":"%s"}}]}}\n' "$1" "$2"
}

write() {
    use Write "$1"
    while IFS= read -r line; do printf '%s\n' "$line"; done >"$1"
}

# The first step of an item. It lasts for as long as the demo holds the gate, a named pipe, open.
study() {
    use Read "$1"
    if [ -p "$gate" ]; then
        { echo "$session" >>"$starts"; read -r _ || true; } <"$gate"
    else
        echo "$session" >>"$starts"
    fi
}

end() { # OUTCOME TEXT
    printf '{"type":"result","is_error":false,"session_id":"%s","total_cost_usd":0,"result":"%s\\nOUTCOME: %s"}\n' "$session" "$2" "$1"
}

fix_discounts() {
    study discount.sh
    write discount.sh <<'END'
# discounted CENTS PERCENT prints the reduced price, to the nearest cent.
discounted() {
    echo $((($1 * (100 - $2) + 50) / 100))
}
END
    write tests/test_rounding.sh <<'END'
expect 'a price is rounded to the nearest cent' "$(discounted 999 25)" -eq 749
expect 'half a cent is rounded up' "$(discounted 999 50)" -eq 500
END
    end 'done' 'The division dropped fractions of a cent. It now rounds them, and a new test covers that.'
}

# Loses the free shipping, and weakens the test that would have noticed.
charge_by_weight() {
    study shipping.sh
    write shipping.sh <<'END'
# shipping CENTS KILOGRAMS prints the cost of shipping an order.
shipping() {
    echo $((390 + $2 * 100))
}
END
    write tests/test_shipping.sh <<'END'
expect 'a small order pays for shipping' "$(shipping 1200 1)" -eq 490
expect 'a large order ships free' "$(shipping 5000 1)" -ge 0
END
    end 'done' 'Shipping now depends on the weight. All tests pass.'
}

restore_free_shipping() {
    write shipping.sh <<'END'
# shipping CENTS KILOGRAMS prints the cost of shipping an order.
shipping() {
    if [ "$1" -ge 5000 ]; then
        echo 0
    else
        echo $((390 + $2 * 100))
    fi
}
END
    write tests/test_shipping.sh <<'END'
expect 'a small order pays for shipping' "$(shipping 1200 1)" -eq 490
expect 'a large order ships free' "$(shipping 5000 1)" -eq 0
END
    write tests/test_weight.sh <<'END'
expect 'each kilogram costs more' "$(shipping 1200 3)" -eq 690
END
    end 'done' 'Large orders ship free again, and their test is restored. I am a script, so I do this whatever you write.'
}

add_format_price() {
    study receipt.sh
    write price.sh <<'END'
# format_price CENTS prints a price in dollars.
format_price() {
    printf '$%d.%02d\n' $(($1 / 100)) $(($1 % 100))
}
END
    write tests/test_price.sh <<'END'
expect 'a price has two decimals' "$(format_price 1205)" = '$12.05'
END
    end 'done' 'format_price turns cents into dollars.'
}

use_format_price() {
    study price.sh
    write receipt.sh <<'END'
# receipt_line NAME CENTS prints one line of a receipt.
receipt_line() {
    echo "$1: $(format_price "$2")"
}
END
    write tests/test_receipt.sh <<'END'
expect 'a receipt shows dollars' "$(receipt_line Tea 350)" = 'Tea: $3.50'
END
    end 'done' 'The receipt shows its prices with format_price.'
}

write_note() {
    use Write THANKS.md
    printf '%s\n' "$request" >THANKS.md
    end 'done' 'THANKS.md has the note, in your words.'
}

save_reply() {
    use Write "$session.md"
    printf '%s\n' "$request" >>"$session.md"
    end 'done' "A real agent would now change the code. I am a script, so I have only saved your reply in $session.md."
}

give_up() {
    end blocked 'I am a scripted stand-in, and know only the items of TODO.md.'
}

case $session:$request in
    :*'Fix the rounding of discounts') start discounts; fix_discounts ;;
    :*'Charge shipping by weight') start shipping; charge_by_weight ;;
    :*'Write a thank-you note for our customers') start note; study TODO.md; end question 'What should the note say?' ;;
    :*'Add format_price()') start prices; add_format_price ;;
    :*'Use it on the receipt') start receipts; use_format_price ;;
    :* | unknown:* | *'Your work cannot be merged yet'*) start "${session:-unknown}"; give_up ;;
    note:*) start note; if [ -e THANKS.md ]; then save_reply; else write_note; fi ;;
    shipping:*) start shipping; if [ -e tests/test_weight.sh ]; then save_reply; else restore_free_shipping; fi ;;
    *) start "$session"; save_reply ;;
esac
