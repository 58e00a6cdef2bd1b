//! Shell lines with placeholders. No shell is started, since an input may be any command.

use leasehold::NewTask;
use leasehold::client::NewBatch;
use leasehold::internal::domain::bashism;
use leasehold::types::Parameters;

const PLAIN: &str = "8675309";

/// The first line of the input is a value, and the rest is a template. An accepted value changes nothing but its own text.
pub fn check(input: &[u8]) {
    let Some((value, line)) = str::from_utf8(input).ok().and_then(|text| text.split_once('\n'))
    else {
        return;
    };
    drop(bashism::find(line));
    let Some(filled) = fill(line, value) else { return };
    if line.contains(|c: char| c.is_ascii_digit()) {
        return;
    }
    let plain = fill(line, PLAIN).expect("a number is accepted wherever another value is");
    if !line.contains("{x}") {
        assert_eq!(filled, plain);
    }
    // Another parser must agree, as far as it knows the syntax. A nested shell adds quotes of its own.
    let letters = line.replace(['\'', '"', '\\', '\n'], "");
    if !line.contains(['$', '`', '#', '<', '(', '[', '\u{1}'])
        && !letters.contains("sh")
        && let Some(words) = shlex::split(&plain)
    {
        let expected = words.iter().map(|word| word.replace(PLAIN, value)).collect();
        assert_eq!(shlex::split(&filled), Some(expected), "{filled}");
    }
}

fn fill(line: &str, value: &str) -> Option<String> {
    let template = NewTask::command("sh").args(["-c", &format!(" {line}")]);
    let batch = NewBatch::new(template, Parameters::list("x", [value]).ok()?);
    let task = batch.tasks().ok()?.next()?.ok()?;
    Some(task.app.args["action_command_args"].as_array()?[1].as_str()?.to_owned())
}
