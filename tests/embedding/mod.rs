//! Host programs that run a worker inside their own process, on every engine.

mod actors;
mod adapters;
mod process;
mod studio;
mod transactions;

use leasehold::internal::StateDbExt;
use leasehold::internal::domain::status::Status;
use leasehold::internal::store::ops::list_tasks;
use serde_json::{Value, json};
use studio::Studio;
use testkit::places::{Place, engines};
use testkit::polling::until;

#[test]
fn a_host_accepts_tasks_by_http_runs_them_and_leaves_none_running() {
    for engine in engines() {
        let place = Place::new(engine);
        let studio = Studio::start(&place.url, "echo,sh");

        let id = studio.submit(&command("echo", &["hello"]));
        let run = studio.wait_for(&id, "completed");
        assert_eq!(
            (&run["exit_code"], &run["lease_attempts"], &run["action_kind"]),
            (&json!(0), &json!(1), &json!("command"))
        );
        let (status, health) = studio.get("/health");
        assert_eq!((status, &health["busy"]), (200, &json!(false)));
        assert_eq!(studio.get("/tasks/nobody").0, 404);
        let greet =
            |args| json!({"action_kind": "greet", "execution_target": "host", "args": args});
        studio.wait_for(&studio.submit(&greet(json!({"name": "Ada"}))), "completed");
        let run = studio.wait_for(&studio.submit(&greet(json!({}))), "failed");
        assert_eq!(run["error_detail"], "NoName: whom? give a name");

        // The host is interrupted while a task runs, and lets the task finish.
        let go = place.dir.path().join("go");
        let wait = format!("until [ -e {} ]; do sleep 0.1; done", go.display());
        let id = studio.submit(&command("sh", &["-c", &wait]));
        studio.wait_for(&id, "running");
        studio.interrupt();
        studio.until_closed();
        std::fs::write(go, "").unwrap();
        assert_eq!(studio.exit_code(), Some(0));

        let mut queue = place.queue();
        assert_eq!(queue.run(&id).unwrap().status, "completed");
        let running = list_tasks(vec![Status::Running], 10);
        assert_eq!(queue.read(&running).unwrap(), []);
    }
}

#[test]
fn a_bad_task_is_refused_with_its_reason_and_stores_nothing() {
    let place = Place::new(testkit::places::Engine::Sqlite);
    let studio = Studio::start(&place.url, "echo");
    for (body, reason) in [
        (json!({"action_kind": "poem", "execution_target": "host", "args": {}}), "use one of"),
        (command("rm", &["-r", "x"]), "the command 'rm' is not allowed"),
        (json!({"action_kind": "agent", "execution_target": "moon", "args": {}}), "use one of"),
        (json!([]), "a task is a JSON object"),
    ] {
        let (status, answer) = studio.post(&body.to_string());
        assert_eq!(status, 400, "{body}: {answer}");
        assert!(answer.to_string().contains(reason), "{body}: {answer}");
    }
    assert_eq!(studio.post("{").0, 400);

    studio.interrupt();
    assert_eq!(studio.exit_code(), Some(0));
    let all = list_tasks(vec![], 10);
    assert_eq!(place.queue().read(&all).unwrap(), []);
}

#[test]
fn a_foreign_web_page_cannot_submit() {
    let place = Place::new(testkit::places::Engine::Sqlite);
    let studio = Studio::start(&place.url, "echo");
    let body = command("echo", &[]).to_string();
    let here = "Host: 127.0.0.1\r\n";
    for (headers, status) in [
        (format!("{here}Content-Type: text/plain\r\n"), 415),
        (here.to_owned(), 415),
        ("Host: evil.test\r\nContent-Type: application/json\r\n".to_owned(), 404),
        (format!("{here}Content-Type: application/json\r\n"), 201),
    ] {
        assert_eq!(studio.request("POST", "/tasks", &headers, &body).0, status, "{headers}");
    }
    studio.interrupt();
    assert_eq!(studio.exit_code(), Some(0));
}

fn command(program: &str, words: &[&str]) -> Value {
    let args = json!({"action_command": program, "action_command_args": words});
    json!({"action_kind": "command", "execution_target": "host", "args": args})
}

impl Studio {
    fn submit(&self, task: &Value) -> String {
        let (status, answer) = self.post(&task.to_string());
        assert_eq!(status, 201, "{answer}");
        answer["id"].as_str().unwrap().to_owned()
    }

    fn wait_for(&self, id: &str, status: &str) -> Value {
        until(|| {
            let (code, task) = self.get(&format!("/tasks/{id}"));
            assert_eq!(code, 200, "{task}");
            if task["status"] == status { Ok(task) } else { Err(task.to_string()) }
        })
    }
}

#[test]
fn the_smallest_host_runs_a_task_under_a_guardian() {
    let output = std::process::Command::new(studio::example("host")).output().unwrap();
    assert_eq!(String::from_utf8(output.stdout).unwrap(), "completed 0\n", "{:?}", output.stderr);
}
